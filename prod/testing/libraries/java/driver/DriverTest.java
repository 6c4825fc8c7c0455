package driver;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetTime;
import java.time.ZonedDateTime;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.neo4j.driver.Config;
import org.neo4j.driver.Driver;
import org.neo4j.driver.EagerResult;
import org.neo4j.driver.GraphDatabase;
import org.neo4j.driver.SessionConfig;
import org.neo4j.driver.TransactionConfig;
import org.neo4j.driver.Value;
import org.neo4j.driver.Values;
import org.neo4j.driver.async.AsyncSession;
import org.neo4j.driver.exceptions.Neo4jException;
import org.neo4j.driver.reactivestreams.ReactiveSession;
import org.neo4j.driver.summary.GqlStatusObject;
import org.neo4j.driver.summary.QueryType;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** The Java driver gets Neo4j's values, summaries and errors, and meets no limit. */
class DriverTest {
  private static final int SIZE = Integer.getInteger("libraries.size");
  private static final int DIMENSIONS = 1536;
  private static final Driver DRIVER = GraphDatabase.driver(
      System.getProperty("libraries.url"), Config.builder().withTelemetryDisabled(true).build());

  @BeforeEach
  void emptyTheGraph() {
    try (var session = DRIVER.session()) {
      session.run("MATCH (n) CALL (n) { DETACH DELETE n } IN TRANSACTIONS").consume();
    }
  }

  @AfterAll
  static void close() {
    DRIVER.close();
  }

  @Test
  void storesEveryTypeOfProperty() {
    List<Object> values = List.of(true, Long.MIN_VALUE, -0.5, "Zoë \uD83D\uDE00", List.of("a", ""),
        LocalDate.of(-44, 3, 15), LocalTime.MAX, LocalDateTime.parse("1969-12-31T23:59:59.5"),
        OffsetTime.parse("10:15:30-09:30"), ZonedDateTime.parse("2024-01-01T00:00+05:45"),
        ZonedDateTime.parse("2024-10-27T02:30+01:00[Europe/Zurich]"),
        Values.isoDuration(14, -3, 59, 1), Values.point(4326, 7.4, 46.9),
        Values.point(9157, 1, 2, 3), new byte[] {0, -128, 127});
    Map<String, Object> properties = new HashMap<>();
    values.forEach(value -> properties.put("p" + properties.size(), value));
    run("CREATE (:Sample $p)", Map.of("p", properties));
    assertEquals(Values.value(properties), value("MATCH (n:Sample) RETURN properties(n)"));
  }

  @Test
  void comparesBytesWithAListOfIntegers() {
    var result = run("RETURN $b = [6], $b = [7]", Map.of("b", new byte[] {6})).records().get(0);
    assertEquals(List.of(Values.value(true), Values.value(false)), result.values());
  }

  @Test
  void returnsAPathWhoseElementIdsFindItsElements() {
    var path = value("CREATE p = (:A)-[:R]->(:B)<-[:S {w: 2}]-(:C) RETURN p").asPath();
    for (var segment : path) {
      var found = run("MATCH (a)-[r]-() WHERE elementId(a) = $a AND elementId(r) = $r RETURN r",
          Map.of("a", segment.start().elementId(), "r", segment.relationship().elementId()));
      assertEquals(segment.relationship().type(),
          found.records().get(0).get(0).asRelationship().type());
    }
    assertEquals(List.of(2, List.of("C")), List.of(path.length(), path.end().labels()));
  }

  @Test
  void countsChanges() {
    var summary = run("CREATE (a:A:B {x: 1})-[:R {y: 2}]->() SET a.z = 3 REMOVE a:B").summary();
    var counters = summary.counters();
    assertEquals(List.of(2, 1, 3, 2, 1), List.of(counters.nodesCreated(),
        counters.relationshipsCreated(), counters.propertiesSet(), counters.labelsAdded(),
        counters.labelsRemoved()));
    assertEquals(QueryType.WRITE_ONLY, summary.queryType());
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', textBlock = """
      RETURN 1                                | 00000
      CREATE ()                               | 00001
      UNWIND [] AS x RETURN x                 | 02000
      MATCH (n:Misspelled) RETURN n           | 02000 01N50
      MATCH ()-[r:MISSPELLED]->() RETURN r    | 02000 01N51
      MATCH (n) RETURN count(n.misspelled)    | 01N52 00000
      MATCH (a), (b) RETURN count(*)          | 00000 03N90
      """)
  void reportsStatuses(String statement, String statuses) {
    assertEquals(List.of(statuses.split(" ")), run(statement).summary().gqlStatusObjects().stream()
        .map(GqlStatusObject::gqlStatus).toList());
  }

  @ParameterizedTest
  @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
      RETURN                                  | ClientError.Statement.SyntaxError
      RETURN $missing                         | ClientError.Statement.ParameterMissing
      UNWIND [0] AS z RETURN 1 / z            | ClientError.Statement.ArithmeticError
      CREATE ({p: {nested: 1}})               | ClientError.Statement.TypeError
      RETURN date('yesterday')                | ClientError.Statement.SyntaxError
      CALL no.such.procedure()                | ClientError.Procedure.ProcedureNotFound
      CREATE (a)-[:R]->() DELETE a            | ClientError.Schema.ConstraintValidationFailed
      CALL () { CREATE () } IN TRANSACTIONS   | DatabaseError.Transaction.TransactionStartFailed
      """)
  void reportsErrors(String statement, String code) {
    assertEquals("Neo." + code, assertThrows(Neo4jException.class, () -> run(statement)).code());
    assertEquals(0, count());
  }

  @Test
  void explainsWithoutRunning() {
    EagerResult result = run("EXPLAIN CREATE (n) RETURN n AS made");
    assertEquals(List.of("made"), result.keys());
    assertEquals(QueryType.READ_WRITE, result.summary().queryType());
    assertTrue(result.summary().hasPlan());
    assertEquals(0, count());
  }

  @Test
  void endsATransactionAtItsTimeout() {
    var config = TransactionConfig.builder().withTimeout(Duration.ofMillis(100)).build();
    String endless = "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN max(a + b)";
    try (var session = DRIVER.session()) {
      assertEquals("Neo.ClientError.Transaction.TransactionTimedOutClientConfiguration",
          assertThrows(Neo4jException.class, () -> session.run(endless, config).list()).code());
    }
  }

  @Test
  void showsTheMetadataOfATransaction() {
    var config = TransactionConfig.builder().withMetadata(Map.of("job", "audit")).build();
    // GraphDB lists the transaction and its statement separately (docs/developing/bolt.md).
    String show = "SHOW TRANSACTIONS YIELD metaData AS m WHERE m.job IS NOT NULL RETURN DISTINCT m";
    try (var session = DRIVER.session(); var transaction = session.beginTransaction(config)) {
      assertEquals(Map.of("job", "audit"), transaction.run(show).single().get(0).asMap());
      transaction.run("CALL tx.setMetaData({job: 'repair'})").consume();
      assertEquals(Map.of("job", "repair"),
          transaction.run("CALL tx.getMetaData()").single().get(0).asMap());
    }
  }

  @Test
  void deletesANodeBeforeItsRelationships() {
    run("CREATE (:Old)-[:R]->(:Kept)");
    try (var session = DRIVER.session()) {
      session.executeWriteWithoutResult(transaction -> {
        transaction.run("MATCH (n:Old) DELETE n").consume();
        transaction.run("MATCH (:Kept)<-[r]-() DELETE r").consume();
      });
    }
    assertEquals(1, count());
  }

  @Test
  void passesBookmarksBetweenSessions() {
    try (var writer = DRIVER.session()) {
      writer.run("CREATE ()").consume();
      var config = SessionConfig.builder().withBookmarks(writer.lastBookmarks()).build();
      try (var reader = DRIVER.session(config)) {
        assertEquals(1, writer.lastBookmarks().size());
        assertEquals(1, reader.executeRead(tx -> tx.run("MATCH (n) RETURN n").list()).size());
      }
    }
  }

  @Test
  void losesNoConcurrentAsynchronousIncrement() {
    run("CREATE (:Counter {n: 0})");
    CompletableFuture.allOf(IntStream.range(0, 20).mapToObj(i -> {
      AsyncSession session = DRIVER.session(AsyncSession.class);
      return session.executeWriteAsync(tx -> tx.runAsync("MATCH (c:Counter) SET c.n = c.n + 1")
              .thenCompose(cursor -> cursor.consumeAsync()))
          .thenCompose(summary -> session.closeAsync()).toCompletableFuture();
    }).toArray(CompletableFuture[]::new)).join();
    assertEquals(20, value("MATCH (c:Counter) RETURN c.n").asInt());
  }

  @Test
  void cancelsAReactiveResult() {
    List<Integer> first = Flux.usingWhen(Mono.just(DRIVER.session(ReactiveSession.class)),
        session -> Mono.from(session.run("UNWIND range(1, 1000000) AS i RETURN i"))
            .flatMapMany(result -> result.records()).map(row -> row.get(0).asInt()).take(3),
        ReactiveSession::close).collectList().block();
    assertEquals(List.of(1, 2, 3), first);
  }

  @Test
  void commitsReactiveStatementsWhoseResultsAreNotRead() {
    int statements = Math.min(SIZE, 1100);
    Flux.usingWhen(Mono.just(DRIVER.session(ReactiveSession.class)),
        session -> Mono.from(session.beginTransaction()).flatMapMany(transaction ->
            Flux.range(0, statements).concatMap(i -> transaction.run("CREATE (:Unread)"))
                .thenMany(transaction.commit())),
        ReactiveSession::close).blockLast();
    assertEquals(statements, count());
  }

  @Test
  void storesAndDeletesAllEmbeddingsWithOneStatementEach() {
    List<double[]> embeddings = IntStream.range(0, SIZE)
        .mapToObj(i -> new Random(i).doubles(DIMENSIONS).toArray()).toList();
    run("UNWIND range(0, size($all) - 1) AS i CREATE (:Chunk {i: i, embedding: $all[i]})",
        Map.of("all", embeddings));
    assertEquals(SIZE, count());
    Value last = value("MATCH (c:Chunk {i: " + (SIZE - 1) + "}) RETURN c.embedding");
    assertArrayEquals(embeddings.get(SIZE - 1),
        last.asList(Value::asDouble).stream().mapToDouble(Double::doubleValue).toArray());
    assertEquals(SIZE, run("MATCH (n) DETACH DELETE n").summary().counters().nodesDeleted());
  }

  @Test
  void returnsAllThatAnAutoCommitStatementCreated() {
    try (var session = DRIVER.session()) {
      var rows = session.run("UNWIND range(1, $size) AS i CREATE (n {i: i, text: $text}) RETURN n",
          Map.of("size", SIZE, "text", "x".repeat(2000))).list(row -> row.get(0).get("i").asInt());
      assertEquals(IntStream.rangeClosed(1, SIZE).boxed().toList(), rows);
    }
    assertEquals(SIZE, count());
  }

  @Test
  void writesWhileALargeResultIsUnread() {
    try (var session = DRIVER.session(); var transaction = session.beginTransaction()) {
      var result = transaction.run("UNWIND range(1, $size) AS i RETURN i, $text",
          Map.of("size", SIZE, "text", "x".repeat(20_000)));
      result.forEachRemaining(row -> {
        if (row.get(0).asInt() % 100 == 1) {
          transaction.run("CREATE (:Hundred)").consume();
        }
      });
      transaction.commit();
    }
    assertEquals((SIZE + 99) / 100, count());
  }

  private static EagerResult run(String statement, Map<String, Object> parameters) {
    return DRIVER.executableQuery(statement).withParameters(parameters).execute();
  }

  private static EagerResult run(String statement) {
    return run(statement, Map.of());
  }

  private static Value value(String statement) {
    return run(statement).records().get(0).get(0);
  }

  private static int count() {
    return value("MATCH (n) RETURN count(n)").asInt();
  }
}
