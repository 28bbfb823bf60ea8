"""Writes random graphs with networkx, reads them back with it, and lists their links.

Usage: networkx_graphs.py FOLDER SEED COUNT
Writes COUNT files of each format, and beside each FILE the links in FILE.links, two names a line.
"""

import csv
import json
import random
import sys
import warnings
from pathlib import Path

import networkx as nx

NAMES = [
    "web 1", "10.0.0.1", "Größe", "a&b", "<x>", "it's", 'say "hi"', "a,b", "c;d", "n::0", "#1",
    "42", "-3", "rack/7:port", "ゑ", "true", "_",
]  # fmt: skip
ENCODINGS = ["utf-8", "utf-8-sig"]
HEADERS = [("node_a", "node_b"), ("Source", "Target"), ("From", "To"), ("A Device", "Z Device")]


def graph(draw):
    kind = draw.choice([nx.Graph, nx.DiGraph, nx.MultiGraph, nx.MultiDiGraph])
    names = draw.sample(NAMES, draw.randint(2, len(NAMES)))
    made = kind()
    for name in names:
        attributes = {"zone": draw.choice(["r1", "r2"]), "id": draw.choice(names), "size": 1.5}
        made.add_node(name, **attributes)
    for _ in range(draw.randint(0, 3 * len(names))):
        a, b = draw.sample(names, 2)
        made.add_edge(a, b, source_port="p1", weight=draw.randint(1, 9))
    return made


def write_links(path, links):
    pairs = {tuple(sorted((str(a), str(b)))) for a, b in links}
    path.with_name(path.name + ".links").write_text(
        "".join(f"{a}\t{b}\n" for a, b in sorted(pairs)), encoding="utf-8"
    )


def write_table(path, made, draw):
    header = draw.choice(HEADERS)
    encoding = draw.choice(ENCODINGS)
    with path.open("w", encoding=encoding, newline="") as out:
        table = csv.writer(
            out, delimiter=draw.choice(",;\t"), quoting=draw.choice([csv.QUOTE_ALL, csv.QUOTE_MINIMAL])
        )
        table.writerow(["weight", *header])
        for a, b in made.edges():
            table.writerow([draw.randint(1, 9), a, b])
    return made.edges()


def main():
    warnings.simplefilter("ignore")
    folder, seed, count = Path(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])
    draw = random.Random(seed)
    for i in range(count):
        made = graph(draw)
        path = folder / f"{i}.graphml"
        nx.write_graphml(made, path)
        write_links(path, nx.read_graphml(path).edges())
        path = folder / f"{i}.gml"
        nx.write_gml(made, path)
        write_links(path, nx.read_gml(path).edges())
        path = folder / f"{i}.json"
        path.write_text(json.dumps(nx.node_link_data(made)), encoding="utf-8")
        write_links(path, nx.node_link_graph(json.loads(path.read_text(encoding="utf-8"))).edges())
        if made.number_of_edges() > 0:
            path = folder / f"{i}.csv"
            write_links(path, write_table(path, made, draw))


main()
