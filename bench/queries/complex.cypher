// The complex reads of LDBC SNB Interactive. Lists of names are returned as their sizes, because
// their order is not defined.

// query: Complex 1
MATCH (p:Person {id: $person}), (f:Person {firstName: $firstName}) WHERE f <> p
MATCH path = shortestPath((p)-[:KNOWS*1..3]-(f))
WITH f, length(path) AS distance ORDER BY distance, f.lastName, f.id LIMIT 20
MATCH (f)-[:IS_LOCATED_IN]->(city:City)
OPTIONAL MATCH (f)-[:STUDY_AT]->(:University)-[:IS_LOCATED_IN]->(campus:City)
WITH f, distance, city, count(campus.name) AS schools
OPTIONAL MATCH (f)-[:WORK_AT]->(:Company)-[:IS_LOCATED_IN]->(seat:Country)
RETURN f.id AS id, f.lastName AS name, distance, f.birthday, city.name, schools, count(seat.name)
ORDER BY distance, name, id
// for Kuzu:
MATCH (p:Person {id: $person})-[path:KNOWS* SHORTEST 1..3]-(f:Person {firstName: $firstName})
WITH f, length(path) AS distance ORDER BY distance, f.lastName, f.id LIMIT 20
MATCH (f)-[:IS_LOCATED_IN]->(city:City)
OPTIONAL MATCH (f)-[:STUDY_AT]->(:University)-[:IS_LOCATED_IN]->(campus:City)
WITH f, distance, city, count(campus.name) AS schools
OPTIONAL MATCH (f)-[:WORK_AT]->(:Company)-[:IS_LOCATED_IN]->(seat:Country)
RETURN f.id AS id, f.lastName AS name, distance, f.birthday, city.name, schools, count(seat.name)
ORDER BY distance, name, id

// query: Complex 2
MATCH (:Person {id: $person})-[:KNOWS]-(f:Person)<-[:HAS_CREATOR]-(m:Message)
WHERE m.creationDate <= $until
RETURN f.id, f.firstName, f.lastName, m.id AS id, coalesce(m.content, m.imageFile),
       m.creationDate AS sent
ORDER BY sent DESC, id LIMIT 20

// query: Complex 3
MATCH (p:Person {id: $person})-[:KNOWS*1..2]-(f:Person)-[:IS_LOCATED_IN]->(:City)
      -[:IS_PART_OF]->(home:Country)
WHERE f.id <> p.id AND home.name <> $country AND home.name <> $otherCountry
WITH DISTINCT f
MATCH (f)<-[:HAS_CREATOR]-(m:Message)-[:IS_LOCATED_IN]->(c:Country)
WHERE m.creationDate >= $since AND m.creationDate < $until
      AND (c.name = $country OR c.name = $otherCountry)
WITH f, sum(CASE WHEN c.name = $country THEN 1 ELSE 0 END) AS x,
     sum(CASE WHEN c.name = $otherCountry THEN 1 ELSE 0 END) AS y
WHERE x > 0 AND y > 0
RETURN f.id AS id, f.firstName, f.lastName, x, y, x + y AS total ORDER BY total DESC, id LIMIT 20

// query: Complex 4
MATCH (:Person {id: $person})-[:KNOWS]-(:Person)<-[:HAS_CREATOR]-(m:Post)-[:HAS_TAG]->(t:Tag)
WITH t, sum(CASE WHEN m.creationDate >= $since AND m.creationDate < $until THEN 1 ELSE 0 END)
     AS posts, min(m.creationDate) AS earliest
WHERE posts > 0 AND earliest >= $since
RETURN t.name AS name, posts ORDER BY posts DESC, name LIMIT 10

// query: Complex 5
MATCH (p:Person {id: $person})-[:KNOWS*1..2]-(f:Person) WHERE f.id <> p.id
WITH DISTINCT f
MATCH (f)<-[joined:HAS_MEMBER]-(forum:Forum) WHERE joined.joinDate > $until
OPTIONAL MATCH (f)<-[:HAS_CREATOR]-(m:Post)<-[:CONTAINER_OF]-(forum)
RETURN forum.title, forum.id AS id, count(m.id) AS posts ORDER BY posts DESC, id LIMIT 20

// query: Complex 6
MATCH (p:Person {id: $person})-[:KNOWS*1..2]-(f:Person) WHERE f.id <> p.id
WITH DISTINCT f
MATCH (f)<-[:HAS_CREATOR]-(m:Post)-[:HAS_TAG]->(:Tag {name: $tag}), (m)-[:HAS_TAG]->(t:Tag)
WHERE t.name <> $tag
RETURN t.name AS name, count(m) AS posts ORDER BY posts DESC, name LIMIT 10

// query: Complex 7
MATCH (p:Person {id: $person})<-[:HAS_CREATOR]-(m:Message)<-[l:LIKES]-(fan:Person)
WITH p, fan, m, l.creationDate AS liked ORDER BY liked DESC, m.id
WITH p, fan, head(collect({message: m, liked: liked})) AS latest
RETURN fan.id AS id, fan.firstName, fan.lastName, latest.liked AS liked, latest.message.id,
       (latest.liked - latest.message.creationDate) / 60000, NOT (fan)-[:KNOWS]-(p)
ORDER BY liked DESC, id LIMIT 20
// for Kuzu:
MATCH (p:Person {id: $person})<-[:HAS_CREATOR]-(:Message)<-[l:LIKES]-(fan:Person)
WITH p, fan, max(l.creationDate) AS liked ORDER BY liked DESC, fan.id LIMIT 20
MATCH (p)<-[:HAS_CREATOR]-(m:Message)<-[again:LIKES]-(fan) WHERE again.creationDate = liked
WITH p, fan, liked, min(m.id) AS message, min(m.creationDate) AS sent
RETURN fan.id AS id, fan.firstName, fan.lastName, liked, message, (liked - sent) / 60000,
       NOT EXISTS { MATCH (fan)-[:KNOWS]-(p) }
ORDER BY liked DESC, id LIMIT 20

// query: Complex 8
MATCH (:Person {id: $person})<-[:HAS_CREATOR]-(:Message)<-[:REPLY_OF]-(c:Comment)
      -[:HAS_CREATOR]->(p:Person)
RETURN p.id, p.firstName, p.lastName, c.creationDate AS sent, c.id AS id, c.content
ORDER BY sent DESC, id LIMIT 20

// query: Complex 9
MATCH (p:Person {id: $person})-[:KNOWS*1..2]-(f:Person) WHERE f.id <> p.id
WITH DISTINCT f
MATCH (f)<-[:HAS_CREATOR]-(m:Message) WHERE m.creationDate < $until
RETURN f.id, f.firstName, f.lastName, m.id AS id, coalesce(m.content, m.imageFile),
       m.creationDate AS sent
ORDER BY sent DESC, id LIMIT 20

// query: Complex 10
MATCH (p:Person {id: $person})-[:KNOWS*2..2]-(f:Person)-[:IS_LOCATED_IN]->(city:City)
WHERE f <> p AND NOT (f)-[:KNOWS]-(p)
WITH DISTINCT p, f, city, datetime({epochMillis: f.birthday}) AS born
WHERE (born.month = $month AND born.day >= 21) OR (born.month = $month % 12 + 1 AND born.day < 22)
OPTIONAL MATCH (f)<-[:HAS_CREATOR]-(m:Post)
WITH p, f, city, collect(m) AS posts
WITH f, city, size(posts) AS total,
     size([m IN posts WHERE (m)-[:HAS_TAG]->()<-[:HAS_INTEREST]-(p)]) AS common
RETURN f.id AS id, f.firstName, f.lastName, 2 * common - total AS score, f.gender, city.name
ORDER BY score DESC, id LIMIT 10
// for Kuzu:
MATCH (p:Person {id: $person})-[:KNOWS*2..2]-(f:Person)-[:IS_LOCATED_IN]->(city:City)
WHERE f.id <> p.id AND NOT EXISTS { MATCH (f)-[:KNOWS]-(p) }
WITH DISTINCT p, f, city, date_part('month', epoch_ms(f.birthday)) AS m,
     date_part('day', epoch_ms(f.birthday)) AS d
WHERE (m = $month AND d >= 21) OR (m = $month % 12 + 1 AND d < 22)
OPTIONAL MATCH (f)<-[:HAS_CREATOR]-(post:Post)
WITH p, f, city, count(post.id) AS total
OPTIONAL MATCH (f)<-[:HAS_CREATOR]-(shared:Post)-[:HAS_TAG]->(:Tag)<-[:HAS_INTEREST]-(p)
WITH f, city, total, count(DISTINCT shared.id) AS common
RETURN f.id AS id, f.firstName, f.lastName, 2 * common - total AS score, f.gender, city.name
ORDER BY score DESC, id LIMIT 10

// query: Complex 11
MATCH (p:Person {id: $person})-[:KNOWS*1..2]-(f:Person) WHERE f.id <> p.id
WITH DISTINCT f
MATCH (f)-[job:WORK_AT]->(c:Company)-[:IS_LOCATED_IN]->(:Country {name: $country})
WHERE job.workFrom < $year
RETURN f.id AS id, f.firstName, f.lastName, c.name AS name, job.workFrom AS began
ORDER BY began, id, name DESC LIMIT 10

// query: Complex 12
MATCH (t:Tag)-[:HAS_TYPE]->(:TagClass)-[:IS_SUBCLASS_OF*0..10]->(:TagClass {name: $tagClass})
WITH collect(t.id) AS tags
MATCH (:Person {id: $person})-[:KNOWS]-(f:Person)<-[:HAS_CREATOR]-(c:Comment)
      -[:REPLY_OF]->(:Post)-[:HAS_TAG]->(t:Tag)
WHERE t.id IN tags
RETURN f.id AS id, f.firstName, f.lastName, count(DISTINCT t.name), count(DISTINCT c.id) AS replies
ORDER BY replies DESC, id LIMIT 20
// for Kuzu:
MATCH (t:Tag)-[:HAS_TYPE]->(:TagClass)-[:IS_SUBCLASS_OF*0..10]->(:TagClass {name: $tagClass})
WITH DISTINCT t
MATCH (:Person {id: $person})-[:KNOWS]-(f:Person)<-[:HAS_CREATOR]-(c:Comment)
      -[:REPLY_OF]->(:Post)-[:HAS_TAG]->(t)
WITH f, collect(DISTINCT t.name) AS names, collect(DISTINCT c.id) AS comments
RETURN f.id AS id, f.firstName, f.lastName, size(names), size(comments) AS replies
ORDER BY replies DESC, id LIMIT 20

// query: Complex 13
MATCH (a:Person {id: $person}), (b:Person {id: $other})
MATCH path = shortestPath((a)-[:KNOWS*]-(b)) RETURN length(path)
// for Kuzu:
MATCH (:Person {id: $person})-[path:KNOWS* SHORTEST 1..30]-(:Person {id: $other})
RETURN length(path)

// query: Complex 14
MATCH path = allShortestPaths((:Person {id: $person})-[:KNOWS*]-(:Person {id: $other}))
WITH [n IN nodes(path) | n.id] AS ids, [k IN relationships(path) |
  size([(a:Person)<-[:HAS_CREATOR]-(:Comment)-[:REPLY_OF]->(:Post)-[:HAS_CREATOR]->(b:Person)
        WHERE (a.id = startNode(k).id AND b.id = endNode(k).id)
              OR (a.id = endNode(k).id AND b.id = startNode(k).id) | 1]) + 0.5 *
  size([(a:Person)<-[:HAS_CREATOR]-(:Comment)-[:REPLY_OF]->(:Comment)-[:HAS_CREATOR]->(b:Person)
        WHERE (a.id = startNode(k).id AND b.id = endNode(k).id)
              OR (a.id = endNode(k).id AND b.id = startNode(k).id) | 1])] AS weights
RETURN ids, reduce(total = 0.0, weight IN weights | total + weight) AS weight
ORDER BY weight DESC, ids
// for Kuzu:
MATCH path = (:Person {id: $person})-[:KNOWS* ALL SHORTEST 1..30]-(:Person {id: $other})
WITH properties(nodes(path), 'id') AS ids
UNWIND range(1, size(ids) - 1) AS i
UNWIND [[ids[i], ids[i + 1]], [ids[i + 1], ids[i]]] AS pair
WITH ids, pair[1] AS replier, pair[2] AS author
MATCH (a:Person), (b:Person) WHERE a.id = replier AND b.id = author
OPTIONAL MATCH (a)<-[:HAS_CREATOR]-(:Comment)-[:REPLY_OF]->(m:Message)-[:HAS_CREATOR]->(b)
WITH ids, a, b, count(m.id) AS replies
OPTIONAL MATCH (a)<-[:HAS_CREATOR]-(:Comment)-[:REPLY_OF]->(post:Post)-[:HAS_CREATOR]->(b)
WITH ids, a, b, replies, count(post.id) AS direct
RETURN ids, sum(replies + direct) / 2.0 AS weight
