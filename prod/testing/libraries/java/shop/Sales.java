package shop;

import org.neo4j.driver.exceptions.TransientException;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import shop.Model.Article;
import shop.Model.Articles;
import shop.Model.Buyer;
import shop.Model.Buyers;

/** The transactions of the shop. docs/developing/from-neo4j.md shows {@code sell}. */
@Service
class Sales {
  private final Articles articles;
  private final Buyers buyers;

  Sales(Articles articles, Buyers buyers) {
    this.articles = articles;
    this.buyers = buyers;
  }

  @Retryable(includes = {TransientException.class, OptimisticLockingFailureException.class},
      maxRetries = 30, delay = 20, jitter = 20, multiplier = 2, maxDelay = 1000)
  @Transactional
  public void sell(String sku) {
    Article article = articles.findById(sku).orElseThrow();
    article.stock -= 1;
    articles.save(article);
  }

  /** Concurrent calls conflict in GraphDB, but not in Neo4j, which may repeat a number. */
  @Retryable(includes = {TransientException.class, OptimisticLockingFailureException.class},
      maxRetries = 30, delay = 20, jitter = 20, multiplier = 2, maxDelay = 1000)
  @Transactional
  public void registerNumbered(String email) {
    buyers.save(new Buyer(email, "Buyer " + buyers.count()));
  }

  @Transactional
  public void register(String email, Runnable welcome) {
    buyers.save(new Buyer(email, email));
    welcome.run();
  }
}
