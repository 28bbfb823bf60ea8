# Three members of the key-value store, each in a container of its own. In the unpacked archive:
#
#   bin/remora init group --hosts member-1,member-2,member-3 --data /var/lib/remora
#   docker compose up --detach
#   docker compose exec member-1 remora client --group /etc/remora/group.yaml accept-loss --yes
#   docker compose exec member-1 remora client --group /etc/remora/group.yaml put colour red
#
# "accept-loss" founds the log. Run it once the members warn "begins no new log", and never from a script: the group's
# folder is read-only, so they cannot tell a new group from one that has lost its volumes. If they warn so later, look
# for the volumes first.
#
# For a fourth member, add its service and volume below. Then:
#
#   add="remora client --group /etc/remora/group.yaml machine add member-4"
#   docker compose exec member-1 $add --wait 0
#   docker compose cp member-1:/var/lib/remora/member-1/replica/.machines group/group.machines
#   docker compose up --detach
#   docker compose exec member-1 $add

x-member: &member
  build:
    context: .
    dockerfile: Containerfile
  restart: always
  # A stop may have to save a large state.
  stop_grace_period: 15m
  # Only the owner of the group's key, and root, can read it.
  user: "0"

services:
  member-1:
    <<: *member
    command: replica --group /etc/remora/group.yaml --number 1 --with-memory
    volumes: ["./group:/etc/remora:ro", "data-1:/var/lib/remora"]
    ports: ["127.0.0.1:7301:7300"]
  member-2:
    <<: *member
    command: replica --group /etc/remora/group.yaml --number 2 --with-memory
    volumes: ["./group:/etc/remora:ro", "data-2:/var/lib/remora"]
    ports: ["127.0.0.1:7302:7300"]
  member-3:
    <<: *member
    command: replica --group /etc/remora/group.yaml --number 3 --with-memory
    volumes: ["./group:/etc/remora:ro", "data-3:/var/lib/remora"]
    ports: ["127.0.0.1:7303:7300"]

volumes:
  data-1:
  data-2:
  data-3:
