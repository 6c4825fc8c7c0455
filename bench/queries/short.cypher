// The short reads of LDBC SNB Interactive.

// query: Short 1
MATCH (p:Person {id: $person})-[:IS_LOCATED_IN]->(city:City)
RETURN p.firstName, p.lastName, p.birthday, p.locationIP, p.browserUsed, city.id, p.gender,
       p.creationDate

// query: Short 2
MATCH (:Person {id: $person})<-[:HAS_CREATOR]-(m:Message)
WITH m ORDER BY m.creationDate DESC, m.id LIMIT 10
MATCH (m)-[:REPLY_OF*0..30]->(root:Post)-[:HAS_CREATOR]->(author:Person)
RETURN m.id AS id, m.creationDate AS sent, root.id, author.id, author.firstName, author.lastName
ORDER BY sent DESC, id
// for Kuzu:
MATCH (:Person {id: $person})<-[:HAS_CREATOR]-(m:Post:Comment)
WITH m ORDER BY m.creationDate DESC, m.id LIMIT 10
MATCH (m)-[:REPLY_OF*0..30]->(root:Post)-[:HAS_CREATOR]->(author:Person)
RETURN m.id AS id, m.creationDate AS sent, root.id, author.id, author.firstName, author.lastName
ORDER BY sent DESC, id

// query: Short 3
MATCH (:Person {id: $person})-[k:KNOWS]-(f:Person)
RETURN f.id AS id, f.firstName, f.lastName, k.creationDate AS since ORDER BY since DESC, id

// query: Short 4
MATCH (m:Comment {id: $comment}) RETURN m.creationDate, m.content

// query: Short 5
MATCH (:Comment {id: $comment})-[:HAS_CREATOR]->(p:Person) RETURN p.id, p.firstName, p.lastName

// query: Short 6
MATCH (:Comment {id: $comment})-[:REPLY_OF*0..30]->(:Post)<-[:CONTAINER_OF]-(f:Forum)
      -[:HAS_MODERATOR]->(p:Person)
RETURN f.id, f.title, p.id, p.firstName, p.lastName

// query: Short 7
MATCH (author:Person)<-[:HAS_CREATOR]-(:Comment {id: $comment})<-[:REPLY_OF]-(c:Comment)
      -[:HAS_CREATOR]->(p:Person)
OPTIONAL MATCH (author)-[k:KNOWS]-(p)
RETURN c.id, c.content, c.creationDate AS sent, p.id AS replier, p.firstName, p.lastName,
       k.creationDate IS NOT NULL
ORDER BY sent DESC, replier
