"""Further common forms of bulk writes, for the group `idioms` of the suite `neo4j`. They run in
this order, and later ones use what earlier ones have written."""

SCHEMA = ("CREATE CONSTRAINT City_name FOR (c:City) REQUIRE c.name IS UNIQUE",
          "CREATE CONSTRAINT Tag_id FOR (t:Tag) REQUIRE t.id IS UNIQUE",
          "CREATE INDEX Account_key FOR (a:Account) ON (a.city, a.id)")

_PERSON = "MATCH (p:Person {id: row.id}) "
_KNOWS = "MATCH (:Person {id: row.src})-[k:KNOWS]->(:Person {id: row.dst}) "

# The source of the rows, and what follows UNWIND.
FOR_ROWS = {
    "`MERGE` of a shared node and a relationship to it": (
        "person", _PERSON + "MERGE (c:City {name: row.city}) MERGE (p)-[:LIVES_IN]->(c)"),
    "replace a relationship": (
        "person", _PERSON + "OPTIONAL MATCH (p)-[old:LIVES_IN]->() DELETE old"
        " MERGE (c:City {name: 'City ' + row.age}) CREATE (p)-[:LIVES_IN]->(c)"),
    "`MERGE` in `FOREACH`": (
        "person", _PERSON + "FOREACH (id IN [row.age, 100 + row.joined % 5000] |"
        " MERGE (t:Tag {id: id}) MERGE (p)-[:TAGGED]->(t))"),
    "`MERGE` by a composite index": (
        "person", "MERGE (a:Account {city: row.city, id: row.id})"
        " ON CREATE SET a.email = row.email ON MATCH SET a.seen = true"),
    "`MERGE` with a dynamic label": (
        "person", "MERGE (t:$('Tag') {id: 10000 + row.id}) SET t.name = row.name"),
    "`CREATE` of a tree": (
        "person", _PERSON + "CREATE (p)-[:PLACED]->(o:Order {id: row.id}) WITH o"
        " UNWIND range(1, 3) AS i CREATE (o)-[:HAS]->(:Line {number: i})"),
    "`MERGE` of both ends and an undirected relationship": (
        "knows", "MERGE (a:Tag {id: -1 - row.src}) MERGE (b:Tag {id: -1 - row.dst})"
        " MERGE (a)-[r:RELATED]-(b) ON CREATE SET r.n = 1 ON MATCH SET r.n = r.n + 1"),
    "`SET` on a relationship": ("knows", _KNOWS + "SET k.since = row.since + 1"),
    "`DELETE` of a relationship": ("knows", _KNOWS + "DELETE k"),
    "`DETACH DELETE` of a tree": (
        "person", _PERSON + "MATCH (p)-[:PLACED]->(o)-[:HAS]->(l) DETACH DELETE o, l")}

_IN_BATCHES = " IN TRANSACTIONS OF 10000 ROWS"

FOR_THE_GRAPH = {
    "add a label": "MATCH (p:Person) WHERE p.age >= 60 SET p:Senior",
    "store each degree": ("MATCH (p:Person) CALL (p) { SET p.degree = COUNT { (p)-[:KNOWS]-() } }"
                          + _IN_BATCHES),
    "reverse relationships": ("MATCH (a:Senior)-[k:KNOWS]->(b) WHERE a.id % 4 = 0"
                              " CREATE (b)-[:KNOWN_BY {since: k.since}]->(a)"),
    "delete a type": "MATCH ()-[r:KNOWN_BY]->() CALL (r) { DELETE r }" + _IN_BATCHES,
    "remove a label and a property": "MATCH (p:Senior) REMOVE p:Senior, p.degree"}
