// Goal: only the port's own pages and the listed ones connect, and only they get the console.
// Method: parsed requests, without sockets.
#include "prod/bolt/site.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::bolt {
namespace {

using ::testing::HasSubstr;

constexpr WebFile kFiles[] = {{"/", "text/html", "\"1\"", "page"},
                              {"/app.js", "text/javascript", "\"2\"", "script"}};

class SiteTest : public ::testing::Test {
 protected:
  bool Connects(const std::string& origin, const std::string& host) const {
    return site_.MayConnect({.host = host, .origins = {origin}}, local_);
  }
  WebResponse Open(WebRequest request) const {
    request.accepts_html = true;
    return site_.Serve(request, local_);
  }
  std::string StatusOf(const WebRequest& request) const { return Open(request).head.substr(9, 3); }

  Site site_{{"https://proxy.example"}, "Node1.example:7687", kFiles};
  LocalEnd local_{false, {"http://10.0.0.1:7687"}};
};

TEST_F(SiteTest, APageOfAnOwnAddressConnectsThroughAnyPort) {
  for (const std::string host : {"10.0.0.1:7687", "192.0.2.1:80", "localhost:17687", "localhost",
                                 "[::1]:7687", "[::1]", "node1.example:1"}) {
    EXPECT_TRUE(Connects("http://" + host, host)) << host;
    EXPECT_FALSE(Connects("https://" + host, host)) << host;
    EXPECT_EQ(StatusOf({.host = host}), "200") << host;
  }
}

TEST_F(SiteTest, APageOfAnotherPortOrAddressDoesNotConnect) {
  for (const char* origin : {"http://localhost:3000", "http://192.0.2.1:7687", "null", ""}) {
    EXPECT_FALSE(Connects(origin, "localhost:7687")) << origin;
  }
}

TEST_F(SiteTest, OtherHostNamesMustBeListed) {
  for (const std::string host : {"rebound.example:7687", "localhost.example", "10.0.0.1.example",
                                 "[node1]", "a.node1.example:7687", ":7687", ""}) {
    EXPECT_FALSE(Connects("http://" + host, host)) << host;
    EXPECT_EQ(StatusOf({.host = host}), "403") << host;
  }
  EXPECT_TRUE(Connects("https://proxy.example", "proxy.example"));
  EXPECT_EQ(StatusOf({.host = "proxy.example"}), "200");
}

TEST_F(SiteTest, AFileComesWithItsPolicyAndIsSentOnce) {
  const WebResponse response = Open({.target = "/?a=b", .host = "localhost"});
  EXPECT_EQ(response.body, "page");
  EXPECT_THAT(response.head, HasSubstr("default-src 'none'"));
  EXPECT_THAT(response.head, HasSubstr("frame-ancestors 'none'"));
  const WebRequest again{.host = "localhost", .if_none_match = "\"1\""};
  EXPECT_EQ(StatusOf(again), "304");
  EXPECT_EQ(Open(again).body, "");
  EXPECT_EQ(StatusOf({.host = "localhost", .if_none_match = "\"0\""}), "200");
}

TEST_F(SiteTest, AClientThatDoesNotAskForHtmlIsToldToUpgrade) {
  for (const char* host : {"localhost", "probe.example", ""}) {
    for (const char* target : {"/", "/?a=b", "/health"}) {
      EXPECT_THAT(site_.Serve({.target = target, .host = host}, local_).head,
                  HasSubstr("426 Upgrade Required"));
    }
  }
  EXPECT_EQ(site_.Serve({.target = "/app.js", .host = "localhost"}, local_).body, "script");
  EXPECT_THAT(site_.Serve({.target = "/app.js", .host = "probe.example"}, local_).head,
              HasSubstr("403 Forbidden"));
}

TEST_F(SiteTest, NothingElseIsServed) {
  EXPECT_EQ(StatusOf({.target = "/../config.yaml", .host = "localhost"}), "404");
  EXPECT_EQ(StatusOf({.method = "POST", .host = "localhost"}), "426");
  EXPECT_EQ(StatusOf({.host = "localhost", .has_websocket_key = true}), "426");
  site_.files = {};
  EXPECT_EQ(StatusOf({.host = "localhost"}), "426");
}

}  // namespace
}  // namespace graphdb::bolt
