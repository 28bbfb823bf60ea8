package org.remora.group.config;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The sections of a group file, with their keys. The parser accepts no other key, and {@code
 * docs/reference/settings.md} is generated from these tables. So every key is documented.
 */
public enum FileSection {
  /** The top level of the file. */
  TOP(
      """
      id | none | 8 hexadecimal digits | Random, from `init`. Never change it, give it to no other \
      group, and do not add it to a group that has run.
      service | `store` | name | `store`, `coordination`, `ordering`, or the name of your own. The \
      command of another service refuses the file.
      directory | none | path, or `none` | Member N keeps its data in `member-N` there. With \
      `none`, nothing is kept on disk.
      state-limit | `auto` | `auto`, `off`, or a size such as `200MiB` or `2GiB` | The size beyond \
      which the state refuses to grow. `auto` follows the smallest heap of the replicas, up and \
      down, and is at least 1 MiB. With `off` the members only warn.
      kept-by | `majority` | `majority` or `leader` | The stores that must have an entry before the \
      crash log overwrites it in the memories. With `majority`, commands wait while most replicas are \
      down or behind. With `leader` one replica is enough, but the loss of its store then loses \
      answered commands.
      open-admin | `true` if each replica has an admin address | `true` or `false` | Whether a \
      replica in your own program opens its admin port, and follows changes of machines. The \
      program needs `remora-admin`.
      hold-upgrades | `false` | `true` or `false` | Whether the switch to a new version of your service \
      waits for `remora client upgrade`. Until then the members can go back.
      key-file | none | path | The shared key: at least 16 random bytes, in hexadecimal. Either \
      this or `tls` is required.
      tls | none | section | Certificates, in place of `key-file`. Only the crash log over RDMA has \
      both. A Byzantine group needs it, because a shared key lets any member act as another.
      transport | by the addresses | `tcp`, `unix` or `rdma` | The transport between the members. \
      Addresses of another kind are then errors. Clients always use TCP. The option `--transport` \
      takes precedence.
      bind | none | host | The host at which all TCP ports of the file listen, such as `0.0.0.0`. \
      Ports with a loopback address or without a host stay as they are.
      memories | required | list | The memories, numbered from 1.
      replicas | required | list | The replicas, numbered from 1.
      log | none | section | The settings of the crash log. A Byzantine replica ignores them, and \
      warns.
      rdma | none | section | The settings of RDMA cards. Members may differ in them.
      byzantine | none | section | Selects the Byzantine log, and has its settings.
      """),

  /** The certificates. */
  TLS(
      """
      stores | required | path | The directory with the TLS certificates and their keys.
      password-file | none | path | The password of PKCS #12 files and of encrypted keys.
      """),

  /** An entry in the list of memories. */
  MEMORIES(
      """
      listen | required | `tcp:HOST:PORT` or `unix:PATH` | The address that the replicas call. Over \
      RDMA the host is a card.
      bind | that of the top level | host, or `tcp:HOST:PORT` | Listens there in place of `listen`. \
      Not for RDMA cards and Unix sockets.
      spare | `false` | `true` or `false` | It takes part only after `client members add-memory`. \
      Only on the crash log.
      store | `member-N/memory` in `directory` | path | The file of its journal. Without one, a \
      restart empties the memory.
      fsync | `each` | `each`, `interval` or `none` | When the journal is forced to the disk: \
      before every answer, every 10 ms, or when the system chooses.
      bytes-max | 1073741824 | bytes | The limit for all its regions together.
      regions-max | 1024 | regions | The limit for the number of its regions.
      connections-max | 256 | connections | The limit for its connections. Over RDMA it is an error.
      definers | all | numbers, with commas | The replicas that may define regions. In a Byzantine \
      group the memory's host defines them.
      metrics | none | port, or `tcp:HOST:PORT` | Serves `/metrics` without a login, if the memory \
      runs alone or under `remora up`.
      """),

  /** An entry in the list of replicas. */
  REPLICAS(
      """
      listen | required | `tcp:HOST:PORT` or `unix:PATH` | The address that the other members call. \
      Over RDMA the host is a card.
      clients | none | port, or `tcp:HOST:PORT` | The port for the service's clients. Without a \
      host, it serves this machine only. A program that embeds the log needs none.
      admin | `clients` for the key-value store, else none | port, or `tcp:HOST:PORT` | The admin \
      port: status, health, metrics and the actions of `remora client`.
      learners | none | `tcp:HOST:PORT` | Only over RDMA: the address for learners and typed \
      clients, which use TCP.
      bind | that of the top level | host, or `tcp:HOST:PORT` | Listens there in place of `listen`, \
      unless that is an RDMA card or a Unix socket. The host also applies to the replica's other \
      ports, as at the top level.
      bind-clients | `bind` | host, or `tcp:HOST:PORT` | The same, for `clients` alone.
      bind-admin | `bind` | host, or `tcp:HOST:PORT` | The same, for `admin` alone.
      store | `member-N/replica` in `directory` | path, or `none` | The directory in which it keeps \
      its state.
      spare | `false` | `true` or `false` | It takes part only after `client members add-replica`. \
      Only on the crash log.
      added | `false` | `true` or `false` | The crash log began without it. Such entries come last.
      """),

  /** The crash log. */
  LOG(
      """
      ring | 1024 | entries | The entries that a memory keeps for certain.
      window | 64 | entries | The most entries that the leader has under way.
      entry-bytes | 65536 | bytes | The largest entry. Over RDMA at most 1,000,000.
      heartbeat-micros | 10000 | microseconds | The period of the failure detector.
      snapshot-bytes-max | no limit | bytes | The largest snapshot that a replica fetches, for \
      machines that could not hold a larger state.
      """),

  /** The cards. */
  RDMA(
      """
      profile | none | `fast` | Makes `ram` and 1000 the defaults of the next two settings, and lets \
      a thread in `get()` poll the card. It has [costs and risks](../operate/rdma.md#the-profile-fast).
      answer-from | the disk, if the memory has one | `disk` or `ram` | Whether a write completes \
      when the host has forced it, or when the card has it. With `ram`, a crash empties the memory.
      spin-micros | 50; 15 on at most four processors | microseconds | How long an event loop polls \
      after its last work, before it sleeps. Above the period of the heartbeats, each loop keeps a \
      processor busy.
      resend-micros | 67000; 1000000 on Soft-RoCE | microseconds | The card's wait for an acknowledgement, rounded up \
      to 4.096 µs times a power of two. After seven such waits the connection breaks. Do not lower it \
      if any member has Soft-RoCE, which would then disconnect a paused process.
      traffic-class | the system's | 0 to 255 | The byte by which RoCE switches choose a priority: \
      four times the DSCP, plus the ECN bits.
      service-level | the subnet manager's | 0 to 15 | InfiniBand's service level for reads and \
      writes. Choose one [without adaptive routing](../RDMA.md#write-order).
      """),

  /** The Byzantine log. */
  BYZANTINE(
      """
      members | required | path | The public keys of the replicas, and after them those of the \
      founding clients. Each line has a number, and an Ed25519 key as the Base64 of its PEM file. \
      Never edit it.
      keys | required | path | The directory with the private keys in PEM, such as `process-1.pem` \
      and `client-1.pem`. Each machine has only its own.
      memories | none | path | Required over RDMA: a file like `members` with the public keys of \
      the memories, numbered from 1. Their private keys are `memory-M.pem` in `keys`.
      run | empty | text | Give a new name whenever the group begins again without its data. \
      Otherwise signatures of the earlier run are valid again.
      administrator | none | a client's number | The client that may change clients and machines. \
      It cannot be added later.
      administrator-key | none | hexadecimal | A further public key that may sign notes, after the \
      loss of `administrator.chain`.
      succeeds | none | path | The file of the group that this one continues. It needs `state`.
      state | none | path | The final state of that group.
      backup | none | path | The [backup](../ordering/repair.md#after-the-loss-of-the-memories) with \
      which a new ordering service begins. It cannot be changed.
      lying-memories | 0 | memories | How many memories may lie: b of at least 3b + 1. With 0, all \
      are trusted. Only a successor changes it.
      fit-faults | `false` | `true` or `false` | If memories may lie, f is at most the number of \
      memories that a quorum can spare: 2 of 7 replicas, not 3. `init` writes `true` where replicas \
      and memories share their machines. Only a successor changes it.
      timeout-millis | 200 | milliseconds | The time without a decision after which a replica asks \
      for another leader; at most 60,000. It may change with a rolling restart.
      ring | 16 | entries | Each leader's entries at a memory; 2 to 4,096.
      entry-bytes | 65536 | bytes | The largest entry; 1 KiB to 512 KiB.
      chunk-bytes | 65536 | bytes | The pieces in which a state is sent; 1 KiB to 512 KiB.
      checkpoint-entries | 1024 | entries | The distance of checkpoints. The log ends at most four \
      times as many entries after a stable checkpoint.
      checkpoint-bytes | 4194304 | bytes | A checkpoint is also due after entries of this size, or \
      of the size of the last snapshot if that is larger.
      """);

  private final String table;

  FileSection(String table) {
    this.table = table;
  }

  /** A line for each key: its name, default, unit or form, and meaning, with " | " between them. */
  public List<String> rows() {
    return table.lines().toList();
  }

  Set<String> keys() {
    return table
        .lines()
        .map(row -> row.substring(0, row.indexOf(' ')))
        .collect(Collectors.toUnmodifiableSet());
  }
}
