"""Writes a graph in the schema of the LDBC Social Network Benchmark as CSV files.

The graph is either generated from a seed or converted from the files of LDBC's own generator. Each
label and each kind of relationship has one file, with a header in the style of neo4j-admin.
"""

import bisect
import collections
import csv
import itertools
import json
import random
from pathlib import Path
from typing import Iterator, Sequence

Row = Sequence[object]
Edge = tuple[str, str, str]  # the start label, the type and the end label

_NAMED = ["name", "url"]
_SENT = ["creationDate:long", "locationIP", "browserUsed"]
NODE_COLUMNS = {
    "Person": ["firstName", "lastName", "gender", "birthday:long", *_SENT],
    "Post": ["imageFile", *_SENT, "language", "content", "length:long"],
    "Comment": [*_SENT, "content", "length:long"],
    "Forum": ["title", "creationDate:long"],
    **{label: _NAMED for label in
       ["Tag", "TagClass", "City", "Country", "Continent", "Company", "University"]},
}
SECOND_LABELS = {"Post": "Message", "Comment": "Message"}
EDGE_COLUMNS: dict[Edge, list[str]] = {
    ("Person", "KNOWS", "Person"): ["creationDate:long"],
    ("Person", "LIKES", "Post"): ["creationDate:long"],
    ("Person", "LIKES", "Comment"): ["creationDate:long"],
    ("Person", "HAS_INTEREST", "Tag"): [],
    ("Person", "STUDY_AT", "University"): ["classYear:long"],
    ("Person", "WORK_AT", "Company"): ["workFrom:long"],
    ("Person", "IS_LOCATED_IN", "City"): [],
    ("Forum", "HAS_MEMBER", "Person"): ["joinDate:long"],
    ("Forum", "HAS_MODERATOR", "Person"): [],
    ("Forum", "HAS_TAG", "Tag"): [],
    ("Forum", "CONTAINER_OF", "Post"): [],
    ("Post", "HAS_CREATOR", "Person"): [],
    ("Post", "HAS_TAG", "Tag"): [],
    ("Post", "IS_LOCATED_IN", "Country"): [],
    ("Comment", "HAS_CREATOR", "Person"): [],
    ("Comment", "HAS_TAG", "Tag"): [],
    ("Comment", "IS_LOCATED_IN", "Country"): [],
    ("Comment", "REPLY_OF", "Post"): [],
    ("Comment", "REPLY_OF", "Comment"): [],
    ("Tag", "HAS_TYPE", "TagClass"): [],
    ("TagClass", "IS_SUBCLASS_OF", "TagClass"): [],
    ("City", "IS_PART_OF", "Country"): [],
    ("Country", "IS_PART_OF", "Continent"): [],
    ("Company", "IS_LOCATED_IN", "Country"): [],
    ("University", "IS_LOCATED_IN", "City"): [],
}
SAMPLES = 5  # sets of parameters for each query

_DAY = 86_400_000
_BEGIN = 1_262_304_000_000  # 2010-01-01
_SPAN = 1000 * _DAY
_BROWSERS = ["Firefox", "Chrome", "Internet Explorer", "Safari", "Opera"]
_WORDS = ("river market theory letter winter engine garden signal museum border harbor island"
          " season record number bridge forest singer planet castle").split()


def edge_file(edge: Edge) -> str:
    return f"{'-'.join(edge)}.csv"


class Graph:
    """The rows of all files. The first value of a node is its id."""

    def __init__(self) -> None:
        self.nodes: dict[str, list[Row]] = collections.defaultdict(list)
        self.edges: dict[Edge, list[Row]] = collections.defaultdict(list)

    def write(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        for label, columns in NODE_COLUMNS.items():
            _write_csv(folder / f"{label}.csv", [f"id:ID({label})", *columns], self.nodes[label])
        for edge, columns in EDGE_COLUMNS.items():
            header = [f":START_ID({edge[0]})", f":END_ID({edge[2]})", *columns]
            _write_csv(folder / edge_file(edge), header, self.edges[edge])
        (folder / "graph.json").write_text(json.dumps({
            "nodes": sum(map(len, self.nodes.values())),
            "relationships": sum(map(len, self.edges.values())),
            "labels": NODE_COLUMNS, "samples": self._samples(),
            "edges": [[*edge, edge_file(edge), columns] for edge, columns in EDGE_COLUMNS.items()],
        }))

    def _most_used(self, edge: Edge) -> list[object]:
        names = {row[0]: row[1] for row in self.nodes[edge[2]]}
        uses = collections.Counter(row[1] for row in self.edges[edge])
        return [names[node] for node, _ in uses.most_common()]

    def _samples(self) -> list[dict[str, object]]:
        """The persons have more friends than the median, and the tags and countries are common."""
        knows = self.edges["Person", "KNOWS", "Person"]
        degrees = collections.Counter(node for row in knows for node in row[:2])
        persons = [node for node, _ in degrees.most_common()]
        first_names = collections.Counter(row[1] for row in self.nodes["Person"]).most_common()
        replied = self.edges["Comment", "REPLY_OF", "Comment"]
        tags = self._most_used(("Post", "HAS_TAG", "Tag"))
        classes = self._most_used(("Tag", "HAS_TYPE", "TagClass"))
        countries = self._most_used(("Post", "IS_LOCATED_IN", "Country"))
        dates = sorted(int(str(row[2])) for row in self.nodes["Post"])
        return [{
            "person": persons[len(persons) * (i + 1) // 12],
            "other": persons[len(persons) * (i + 7) // 12],
            "comment": replied[len(replied) * i // SAMPLES][1],
            "firstName": first_names[i][0], "tag": tags[i], "tagClass": classes[i],
            "country": countries[i], "otherCountry": countries[i + 1],
            "since": dates[len(dates) // 2], "until": dates[len(dates) * 3 // 4],
            "month": 1 + i, "year": 2009,
        } for i in range(SAMPLES)]


def _write_csv(file: Path, header: list[str], rows: list[Row]) -> None:
    with open(file, "w", newline="", encoding="utf-8") as out:
        writer = csv.writer(out, lineterminator="\n")
        writer.writerow(header)
        writer.writerows(rows)


class _Skewed:
    """Draws numbers below `count`; number i has the weight 1 / (i + offset) ** exponent."""

    def __init__(self, draw: random.Random, count: int, exponent: float, offset: float = 1) -> None:
        self.draw = draw
        self.sums = list(itertools.accumulate((i + offset) ** -exponent for i in range(count)))

    def one(self) -> int:
        return bisect.bisect(self.sums, self.draw.random() * self.sums[-1])

    def some(self, count: int) -> list[int]:
        return sorted({self.one() for _ in range(count)})


class _Generator:
    def __init__(self, scale: float, seed: int) -> None:
        self.draw = random.Random(seed)
        self.graph = Graph()
        self.scale = scale
        self.persons = round(3000 * scale)
        # The offset keeps the highest degree the same at every scale.
        self.person = _Skewed(self.draw, self.persons, 0.75, 20 * scale)
        self.tag = _Skewed(self.draw, 10_000, 0.9, 5)
        self.country = _Skewed(self.draw, 100, 1.0)
        self.homes: list[int] = []  # the country of each person
        self.friends: list[list[int]] = [[] for _ in range(self.persons)]
        self.messages = itertools.count(1)

    def link(self, start: str, kind: str, end: str, *row: object) -> None:
        self.graph.edges[start, kind, end].append(row)

    def date(self) -> int:
        return _BEGIN + self.draw.randrange(_SPAN)

    def few(self, mean: float) -> int:
        return int(self.draw.expovariate(1 / mean) + 0.5)

    def sender(self) -> Row:
        address = ".".join(str(self.draw.randrange(256)) for _ in range(4))
        return address, self.draw.choices(_BROWSERS, [8, 6, 4, 1, 1])[0]

    def add_static(self) -> None:
        counts = {"Continent": 6, "Country": 100, "City": 1000, "Company": 1000,
                  "University": 1000, "TagClass": 70, "Tag": 10_000}
        for label, count in counts.items():
            self.graph.nodes[label] = [(i, f"{label}{i}", f"http://example.org/{label}/{i}")
                                       for i in range(count)]
        for start, kind, end in [("Country", "IS_PART_OF", "Continent"),
                                 ("City", "IS_PART_OF", "Country"),
                                 ("Company", "IS_LOCATED_IN", "Country"),
                                 ("University", "IS_LOCATED_IN", "City")]:
            for i in range(counts[start]):
                self.link(start, kind, end, i, i % counts[end])
        for i in range(1, counts["TagClass"]):
            self.link("TagClass", "IS_SUBCLASS_OF", "TagClass", i, (i - 1) // 4)
        tag_class = _Skewed(self.draw, counts["TagClass"], 0.8)
        for i in range(counts["Tag"]):
            self.link("Tag", "HAS_TYPE", "TagClass", i, counts["TagClass"] - 1 - tag_class.one())

    def add_persons(self) -> None:
        draw = self.draw
        first_name = _Skewed(draw, 500, 0.8, 5)
        for i in range(self.persons):
            self.graph.nodes["Person"].append((
                i, f"First{first_name.one()}", f"Last{draw.randrange(1500)}",
                draw.choice(["female", "male"]), draw.randrange(3652, 7305) * _DAY, self.date(),
                *self.sender()))
            self.homes.append(self.country.one())
            self.link("Person", "IS_LOCATED_IN", "City", i,
                      self.homes[i] + 100 * draw.randrange(10))
            for tag in self.tag.some(1 + self.few(18)):
                self.link("Person", "HAS_INTEREST", "Tag", i, tag)
            if draw.random() < 0.8:
                self.link("Person", "STUDY_AT", "University", i, draw.randrange(1000),
                          draw.randrange(2000, 2012))
            for company in draw.sample(range(10), min(10, self.few(2))):
                self.link("Person", "WORK_AT", "Company", i, self.homes[i] + 100 * company,
                          draw.randrange(2000, 2013))
        pairs = {tuple(self.person.some(2)) for _ in range(14 * self.persons)}
        for pair in sorted(pair for pair in pairs if len(pair) == 2):
            self.link("Person", "KNOWS", "Person", *draw.sample(pair, 2), self.date())
            self.friends[pair[0]].append(pair[1])
            self.friends[pair[1]].append(pair[0])

    def near(self, person: int) -> int:
        friends = self.friends[person]
        return self.draw.choice(friends) if friends and self.draw.random() < 0.8 \
            else self.person.one()

    def add_message(self, label: str, creator: int, date: int) -> int:
        draw = self.draw
        message = next(self.messages)
        text = " ".join(draw.choices(_WORDS, k=1 + self.few(7)))
        if label == "Comment":
            row: Row = (message, date, *self.sender(), text, len(text))
        elif draw.random() < 0.4:
            row = (message, f"photo{message}.jpg", date, *self.sender(), "", "", 0)
        else:
            language = draw.choices(["en", "zh", "es", "de", "ar"], [8, 4, 2, 1, 1])[0]
            row = (message, "", date, *self.sender(), language, text, len(text))
        self.graph.nodes[label].append(row)
        self.link(label, "HAS_CREATOR", "Person", message, creator)
        self.link(label, "IS_LOCATED_IN", "Country", message,
                  self.homes[creator] if draw.random() < 0.9 else self.country.one())
        for tag in self.tag.some(self.few(1)):
            self.link(label, "HAS_TAG", "Tag", message, tag)
        for liker in sorted({self.near(creator) for _ in range(int(draw.paretovariate(2.1)) - 1)}):
            self.link("Person", "LIKES", label, liker, message, date + draw.randrange(7 * _DAY))
        return message

    def add_thread(self, forum: int, author: int) -> None:
        date = self.date()
        thread = [("Post", self.add_message("Post", author, date), author)]
        self.link("Forum", "CONTAINER_OF", "Post", forum, thread[0][1])
        for _ in range(self.few(4) if self.draw.random() < 0.3 else 0):
            label, parent, addressee = self.draw.choice(thread)
            date += self.draw.randrange(_DAY)
            creator = self.near(addressee)
            thread.append(("Comment", self.add_message("Comment", creator, date), creator))
            self.link("Comment", "REPLY_OF", label, thread[-1][1], parent)

    def add_forums(self) -> None:
        for forum in range(round(14_000 * self.scale)):
            moderator = self.person.one()
            self.graph.nodes["Forum"].append((forum, f"Forum {forum} of {moderator}", self.date()))
            self.link("Forum", "HAS_MODERATOR", "Person", forum, moderator)
            members = sorted({self.near(moderator) for _ in range(1 + self.few(16))})
            for member in members:
                self.link("Forum", "HAS_MEMBER", "Person", forum, member, self.date())
            for tag in self.tag.some(1 + self.few(2)):
                self.link("Forum", "HAS_TAG", "Tag", forum, tag)
            for _ in range(self.few(8.8)):
                self.add_thread(forum, self.draw.choice([moderator, self.draw.choice(members)]))


def generate(scale: float, seed: int = 1) -> Graph:
    """At scale 1, it has about 300,000 nodes and 1,500,000 relationships."""
    generator = _Generator(scale, seed)
    generator.add_static()
    generator.add_persons()
    generator.add_forums()
    return generator.graph


def _ldbc_rows(folder: Path, name: str) -> Iterator[list[str]]:
    for file in folder.glob(f"*/{name}_0_0.csv"):
        with open(file, encoding="utf-8") as lines:
            yield from (line.rstrip("\n").split("|") for line in lines)


def convert(folder: Path) -> Graph:
    """Reads the `static` and `dynamic` folders that LDBC's generator writes."""
    graph = Graph()
    files = {label: label.lower() for label in NODE_COLUMNS}
    files |= dict.fromkeys(["City", "Country", "Continent"], "place")
    files |= dict.fromkeys(["Company", "University"], "organisation")
    for label, columns in NODE_COLUMNS.items():
        header, *rows = _ldbc_rows(folder, files[label])
        for row in (dict(zip(header, values)) for values in rows):
            if row.get("type", label.lower()) == label.lower():
                graph.nodes[label].append(
                    [int(row["id"]), *(row[column.partition(":")[0]] for column in columns)])
    ids = {label: {row[0] for row in rows} for label, rows in graph.nodes.items()}
    for edge in EDGE_COLUMNS:
        start, kind, end = edge
        first, *others = kind.lower().split("_")
        verb = first + "".join(word.title() for word in others)
        _, *rows = _ldbc_rows(folder, f"{files[start]}_{verb}_{files[end]}")
        graph.edges[edge] = [[int(row[0]), int(row[1]), *row[2:]] for row in rows
                             if int(row[0]) in ids[start] and int(row[1]) in ids[end]]
    return graph
