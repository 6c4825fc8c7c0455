// Scans and aggregates. bench/client/queries.mjs describes the format.

// query: Filter
MATCH (m:Comment) WHERE m.length > 40 AND m.browserUsed = 'Chrome' RETURN count(*)

// query: Text search
MATCH (m:Post) WHERE m.content CONTAINS 'river market' RETURN count(*)

// query: Group by
MATCH (m:Message) RETURN m.browserUsed AS browser, count(*), avg(m.length), max(m.creationDate)
ORDER BY browser

// query: Group by expression
MATCH (m:Comment)
RETURN m.creationDate / 86400000 AS day, sum(CASE WHEN m.length > 60 THEN 1 ELSE 0 END) AS long
ORDER BY day

// query: Count distinct
MATCH (m:Post) RETURN count(DISTINCT m.locationIP)

// query: Top-k
MATCH (m:Comment) RETURN m.id AS id, m.length AS length ORDER BY length DESC, id LIMIT 10

// query: Top-k by degree
MATCH (t:Tag)<-[:HAS_TAG]-(m:Message)
RETURN t.name AS name, count(m) AS uses ORDER BY uses DESC, name LIMIT 10

// query: Relationship aggregate
MATCH (:Forum)-[r:HAS_MEMBER]->(:Person) RETURN count(*), min(r.joinDate), avg(r.joinDate)

// query: Two-step paths
MATCH (:Forum)-[:HAS_MEMBER]->(:Person)-[:KNOWS]->(:Person) RETURN count(*)

// query: Join by value
MATCH (a:Person), (b:Person) WHERE a.birthday = b.birthday AND a.id < b.id RETURN count(*)
