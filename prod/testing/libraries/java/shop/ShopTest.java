package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.LocalDate;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.neo4j.driver.Driver;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.dao.DataIntegrityViolationException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Sort;
import shop.Model.Article;
import shop.Model.Buyer;
import shop.Model.Category;
import shop.Model.Line;
import shop.Model.Purchase;
import shop.Model.Review;

/**
 * The shop gets Neo4j's results and exceptions. The tests with the tag "statement" need a server
 * that checks constraints at each statement.
 */
@SpringBootTest
class ShopTest {
  private static final int THREADS = 8;
  private static final int TRANSACTIONS = 48;
  private static final LocalDate DAY = LocalDate.of(2024, 2, 28);

  @Autowired Driver driver;
  @Autowired Sales sales;
  @Autowired Model.Categories categories;
  @Autowired Model.Buyers buyers;
  @Autowired Model.Purchases purchases;
  @Autowired Model.Articles articles;
  @Autowired Model.Reviews reviews;

  @BeforeEach
  void emptyTheGraph() {
    driver.executableQuery("MATCH (n) DETACH DELETE n").execute();
    driver.executableQuery(
        "CREATE CONSTRAINT IF NOT EXISTS FOR (b:Buyer) REQUIRE b.email IS UNIQUE").execute();
  }

  @Test
  void loadsATree() {
    saveTree();
    assertEquals("all(books(novels(crime) poems) toys)", outline("all"));
    assertEquals(List.of("all", "books", "crime", "novels", "poems", "toys"),
        categories.findAll(Sort.by("name")).stream().map(each -> each.name).toList());
    assertEquals(List.of("books(novels(crime) poems)"),
        categories.findByChildrenName("poems").stream().map(ShopTest::outline).toList());
    assertEquals("books(novels(crime) poems)", outline(categories.subtree("books")));
  }

  @Test
  void movesABranchOfATree() {
    saveTree();
    Category all = categories.findById("all").orElseThrow();
    Category novels = child(child(all, "books"), "novels");
    child(all, "books").children.remove(novels);
    child(all, "toys").children.add(novels);
    categories.save(all);
    assertEquals("all(books(poems) toys(novels(crime)))", outline("all"));
    categories.deleteById("novels");
    assertEquals("all(books(poems) toys)", outline("all"));
    assertEquals(3, count("()-[:CONTAINS]->()"));
  }

  @Test
  void loadsBothEndsOfARelationship() {
    Buyer ada = buyers.findById(saveBuyerWithPurchases().id).orElseThrow();
    assertEquals(3, ada.purchases.size());
    ada.purchases.forEach(purchase -> assertSame(ada, purchase.buyer));
    List<Purchase> later = purchases.findByBuyerEmailAndDayAfterOrderByDayDesc("ada@shop", DAY);
    assertEquals(List.of("2024-03-01 Ada 3 pen", "2024-02-29 Ada 2 pen"), later.stream()
        .map(each -> String.format("%s %s %d %s", each.day, each.buyer.name,
            each.lines.get(0).quantity, each.lines.get(0).article.sku))
        .toList());
    assertEquals(3, count("()-[:PLACED]->()"));
  }

  @Test
  void updatesThePropertiesOfARelationship() {
    Purchase saved = saveBuyerWithPurchases().purchases.get(0);
    Purchase purchase = purchases.findById(saved.id).orElseThrow();
    assertEquals(saved.lines.get(0).id, purchase.lines.get(0).id);
    purchase.lines.get(0).quantity = 9;
    purchases.save(purchase);
    Line line = purchases.findById(saved.id).orElseThrow().lines.get(0);
    assertEquals(List.of(saved.lines.get(0).id, 9), List.of(line.id, line.quantity));
    assertEquals(List.of(3L, 3L), List.of(count("()-[:OF]->()"), count("()-[:PLACED]->()")));
  }

  @Test
  void findsUpdatesAndDeletesByGeneratedElementIds() {
    List<Buyer> saved = buyers.saveAll(List.of(new Buyer("a", "Ann"), new Buyer("b", "Bo")));
    Buyer ann = saved.get(0);
    assertNotEquals(ann.id, saved.get(1).id);
    ann.name = "Anna";
    assertEquals(ann.id, buyers.save(ann).id);
    assertEquals(List.of("Anna", "Bo"), buyers.findAllById(List.of(ann.id, saved.get(1).id))
        .stream().map(each -> each.name).sorted().toList());
    assertTrue(buyers.existsById(ann.id));
    buyers.deleteById(ann.id);
    assertFalse(buyers.existsById(ann.id));
    buyers.deleteAllById(List.of(saved.get(1).id));
    assertEquals(0, buyers.count());
  }

  @Test
  void findsUpdatesAndDeletesByGeneratedNumbers() {
    Review answer = new Review("Yes");
    answer.answers = new Review("Does it write?");
    Long id = reviews.save(answer).id;
    Review found = reviews.findById(id).orElseThrow();
    assertEquals("Does it write?", found.answers.text);
    found.answers.text = "Is it blue?";
    reviews.save(found);
    assertEquals(List.of("Is it blue?", "Yes"),
        reviews.findAll(Sort.by("text")).stream().map(each -> each.text).toList());
    reviews.deleteById(id);
    assertEquals(List.of(found.answers.id), reviews.findAll().stream().map(r -> r.id).toList());
  }

  @Test
  void pagesADerivedQuery() {
    IntStream.range(0, 7).forEach(i -> buyers.save(new Buyer("m" + i, "Zoë " + i)));
    buyers.save(new Buyer("other", "Zoe"));
    var page = buyers.findByNameContainingIgnoreCase("OË", PageRequest.of(1, 3, Sort.by("name")));
    assertEquals(List.of("m3", "m4", "m5"), page.map(each -> each.email).toList());
    assertEquals(7, page.getTotalElements());
  }

  @Test
  void findsByBytes() {
    Article pen = new Article("pen", 1);
    pen.barcode = new byte[] {4, 0, -1};
    articles.saveAll(List.of(pen, new Article("ink", 1)));
    assertEquals(List.of("pen"),
        articles.findByBarcode(new byte[] {4, 0, -1}).stream().map(each -> each.sku).toList());
  }

  @Test
  void refusesAStaleVersion() {
    assertEquals(0, articles.save(new Article("pen", 5)).version);
    Article stale = articles.findById("pen").orElseThrow();
    sales.sell("pen");
    assertThrows(OptimisticLockingFailureException.class, () -> articles.save(stale));
    assertThrows(OptimisticLockingFailureException.class, () -> articles.delete(stale));
    Article current = articles.findById("pen").orElseThrow();
    assertEquals(List.of(4, 1L), List.of(current.stock, current.version));
    articles.delete(current);
    assertEquals(0, articles.count());
  }

  @Test
  void retriesConcurrentUpdatesOfOneEntity() throws Exception {
    articles.save(new Article("pen", 100));
    concurrently(i -> sales.sell("pen"));
    Article pen = articles.findById("pen").orElseThrow();
    assertEquals(List.of(100 - TRANSACTIONS, (long) TRANSACTIONS), List.of(pen.stock, pen.version));
  }

  @Test
  void retriesInsertsThatCountFirst() throws Exception {
    concurrently(i -> sales.registerNumbered("m" + i));
    assertEquals(TRANSACTIONS, buyers.count());
  }

  @Test
  void rollsBackAfterAnException() {
    assertThrows(ArithmeticException.class, () -> sales.register("ada@shop", () -> {
      assertEquals(1, buyers.count());
      throw new ArithmeticException();
    }));
    assertEquals(0, buyers.count());
  }

  @Test
  @Tag("statement")
  void refusesADuplicateBeforeTheRestOfTheTransactionRuns() {
    AtomicInteger mails = new AtomicInteger();
    sales.register("ada@shop", mails::incrementAndGet);
    assertThrows(DataIntegrityViolationException.class,
        () -> sales.register("ada@shop", mails::incrementAndGet));
    assertEquals(List.of(1, 1L), List.of(mails.get(), buyers.count()));
  }

  @Test
  @Tag("statement")
  void refusesADuplicateFromAnUpdateOrWithinABatch() {
    buyers.save(new Buyer("a", "Ann"));
    Buyer bo = buyers.save(new Buyer("b", "Bo"));
    bo.email = "a";
    assertThrows(DataIntegrityViolationException.class, () -> buyers.save(bo));
    assertThrows(DataIntegrityViolationException.class,
        () -> buyers.saveAll(List.of(new Buyer("c", "Cy"), new Buyer("c", "Cleo"))));
    assertEquals("Bo", buyers.findByEmail("b").orElseThrow().name);
    assertEquals(2, buyers.count());
  }

  private void saveTree() {
    categories.save(category("all",
        category("books", category("novels", category("crime")), category("poems")),
        category("toys")));
  }

  private Buyer saveBuyerWithPurchases() {
    Buyer ada = new Buyer("ada@shop", "Ada");
    Article pen = new Article("pen", 10);
    for (int i = 0; i < 3; ++i) {
      Purchase purchase = new Purchase(DAY.plusDays(i));
      purchase.buyer = ada;
      purchase.lines.add(new Line(i + 1, pen));
      ada.purchases.add(purchase);
    }
    return buyers.save(ada);
  }

  private long count(String pattern) {
    return driver.executableQuery("MATCH " + pattern + " RETURN count(*)").execute()
        .records().get(0).get(0).asLong();
  }

  private String outline(String name) {
    return outline(categories.findById(name).orElseThrow());
  }

  private static String outline(Category category) {
    return category.children.isEmpty() ? category.name : category.children.stream()
        .map(ShopTest::outline).sorted().collect(Collectors.joining(" ", category.name + "(", ")"));
  }

  private static Category category(String name, Category... children) {
    return new Category(name, List.of(children));
  }

  private static Category child(Category parent, String name) {
    return parent.children.stream().filter(each -> each.name.equals(name)).findAny().orElseThrow();
  }

  private static void concurrently(IntConsumer transaction) throws Exception {
    List<Callable<Object>> calls = IntStream.range(0, TRANSACTIONS)
        .mapToObj(i -> Executors.callable(() -> transaction.accept(i))).toList();
    var threads = Executors.newFixedThreadPool(THREADS);
    try {
      for (var call : threads.invokeAll(calls)) {
        call.get();
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
