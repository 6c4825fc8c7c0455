package shop;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.springframework.data.annotation.Version;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.Pageable;
import org.springframework.data.neo4j.core.schema.GeneratedValue;
import org.springframework.data.neo4j.core.schema.Id;
import org.springframework.data.neo4j.core.schema.Node;
import org.springframework.data.neo4j.core.schema.Relationship;
import org.springframework.data.neo4j.core.schema.Relationship.Direction;
import org.springframework.data.neo4j.core.schema.RelationshipId;
import org.springframework.data.neo4j.core.schema.RelationshipProperties;
import org.springframework.data.neo4j.core.schema.TargetNode;
import org.springframework.data.neo4j.repository.Neo4jRepository;
import org.springframework.data.neo4j.repository.query.Query;

/** The entities and their repositories. They have assigned ids and each kind of generated id. */
final class Model {
  /** A tree. Spring Data loads a class that can reach itself level by level, by element ids. */
  @Node("Category")
  static class Category {
    @Id String name;
    @Version Long version;
    @Relationship("CONTAINS") List<Category> children;

    Category(String name, List<Category> children) {
      this.name = name;
      this.children = new ArrayList<>(children);
    }
  }

  @Node("Buyer")
  static class Buyer {
    @Id @GeneratedValue String id;
    String email;
    String name;
    @Relationship("PLACED") List<Purchase> purchases = new ArrayList<>();

    Buyer(String email, String name) {
      this.email = email;
      this.name = name;
    }
  }

  @Node("Purchase")
  static class Purchase {
    @Id @GeneratedValue UUID id;
    LocalDate day;
    @Relationship(type = "PLACED", direction = Direction.INCOMING) Buyer buyer;
    @Relationship("OF") List<Line> lines = new ArrayList<>();

    Purchase(LocalDate day) {
      this.day = day;
    }
  }

  @RelationshipProperties
  static class Line {
    @RelationshipId String id;
    int quantity;
    @TargetNode Article article;

    Line(int quantity, Article article) {
      this.quantity = quantity;
      this.article = article;
    }
  }

  @Node("Article")
  static class Article {
    @Id String sku;
    @Version Long version;
    int stock;
    byte[] barcode;

    Article(String sku, int stock) {
      this.sku = sku;
      this.stock = stock;
    }
  }

  /** Older applications have numeric generated ids. */
  @Node("Review")
  static class Review {
    @Id @GeneratedValue Long id;
    String text;
    @Relationship("ANSWERS") Review answers;

    Review(String text) {
      this.text = text;
    }
  }

  interface Categories extends Neo4jRepository<Category, String> {
    List<Category> findByChildrenName(String name);

    @Query("MATCH p = (c:Category {name: $name})-[:CONTAINS*0..]->() "
        + "RETURN c, collect(nodes(p)), collect(relationships(p))")
    Category subtree(String name);
  }

  interface Buyers extends Neo4jRepository<Buyer, String> {
    Optional<Buyer> findByEmail(String email);

    Page<Buyer> findByNameContainingIgnoreCase(String part, Pageable page);
  }

  interface Purchases extends Neo4jRepository<Purchase, UUID> {
    List<Purchase> findByBuyerEmailAndDayAfterOrderByDayDesc(String email, LocalDate day);
  }

  interface Articles extends Neo4jRepository<Article, String> {
    List<Article> findByBarcode(byte[] barcode);
  }

  interface Reviews extends Neo4jRepository<Review, Long> {}

  private Model() {}
}
