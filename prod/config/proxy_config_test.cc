// Goal: the write proxy's file and flags are read as documented, and each mistake is named.
// Method: small files and flags, and the text of the refusal.
#include "prod/config/proxy_config.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::config {
namespace {

using ::testing::HasSubstr;

constexpr char kFile[] = R"(listen_addr: 0.0.0.0:9100
primary:
  addresses: old:9000
shadow:
  addresses: [a:9000, "b:9000, c:9000"]
)";

std::string Refusal(const std::string& text, const ProxyFlags& flags = {}) {
  const absl::Status status = ParseProxyConfig(text, "p.yaml", flags).status();
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << text;
  return std::string(status.message());
}

std::string With(const char* line) { return std::string(kFile) + line; }

TEST(ProxyConfigTest, ReadsListsAndCommas) {
  const auto config = ParseProxyConfig(With("held.bytes_max: 1MiB\n"), "p.yaml", {});
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_EQ(Describe(*config),
            "clients   0.0.0.0:9100, no TLS\nprimary   old:9000, no TLS\n"
            "shadow    a:9000,b:9000,c:9000, no TLS\nheld      at most 4000 requests and 1MiB\n"
            "metrics   off\n");
}

TEST(ProxyConfigTest, FlagsReplaceTheFilesValues) {
  ProxyFlags flags;
  flags.shadow = "x:1, y:2";
  flags.metrics_listen = "off";
  const auto config = ParseProxyConfig(With("metrics.listen_addr: h:1\n"), "p.yaml", flags);
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(Describe(*config), HasSubstr("shadow    x:1,y:2,"));
  EXPECT_FALSE(config->metrics_addr.has_value());
  EXPECT_EQ(config->At("shadow.addresses"), "--shadow");
  EXPECT_EQ(config->At("listen_addr"), "p.yaml:1:1: listen_addr");
}

TEST(ProxyConfigTest, NamesMistakesInTheFile) {
  EXPECT_THAT(Refusal(With("shadwo: {}")), HasSubstr("p.yaml:6:1: shadwo: unknown key; did you"));
  EXPECT_THAT(Refusal("primary: {addresses: [old]}"), HasSubstr("got 'old', expected host:port"));
  EXPECT_THAT(Refusal("primary: {addresses: []}"), HasSubstr("got an empty list"));
  EXPECT_THAT(Refusal("primary: {addresses: [[a]]}"), HasSubstr("got a list"));
  EXPECT_THAT(Refusal("listen_addr=a:1\ntls: {}"), HasSubstr("YAML uses a colon"));
  EXPECT_THAT(Refusal("node_id: a"), HasSubstr("this is the config of a node"));
  EXPECT_THAT(Refusal(With("held.requests_max: 4001")), HasSubstr("from 0 to 4000"));
  EXPECT_THAT(Refusal(With("tls.enabled: true")), HasSubstr("tls.cert_file: missing"));
  EXPECT_THAT(Refusal("tls.enabled: false"), HasSubstr("give --shadow or set shadow.addresses"));
}

TEST(ProxyConfigTest, TlsTowardsASideNeedsOneWayToTrustIt) {
  EXPECT_THAT(Refusal(With("shadow.tls.enabled: true")), HasSubstr("set either ca_file or"));
  EXPECT_THAT(Refusal(With("shadow.tls: {enabled: true, ca_file: a, server_cert_file: b}")),
              HasSubstr("not both"));
  EXPECT_THAT(Refusal(With("shadow.tls.ca_file: a")), HasSubstr("shadow.tls.enabled: missing"));
}

TEST(ProxyConfigTest, RefusesAddressesThatCollide) {
  ProxyFlags flags;
  flags.primary = "localhost:9100";
  EXPECT_THAT(Refusal(kFile, flags), HasSubstr("--primary: localhost:9100 is the proxy's own"));
  flags.primary = "b:9000";
  EXPECT_THAT(Refusal(kFile, flags), HasSubstr("b:9000 is given twice"));
  flags.primary = "old:9000,";
  EXPECT_THAT(Refusal(kFile, flags), HasSubstr("--primary: got ''"));
  EXPECT_THAT(Refusal(With("metrics.listen_addr: 127.0.0.1:9100")), HasSubstr("clients use this"));
}

TEST(MigrationTlsTest, ANodeReadsHowToTrustTheSource) {
  const std::string node = "node_id: a\nstorage.data_dir: /d\nmigration.tls.enabled: true\n";
  EXPECT_THAT(std::string(ParseConfig(node, "c.yaml").status().message()),
              HasSubstr("migration.tls: set either"));
  const absl::StatusOr<Config> config = ParseConfig(node + "migration.tls.ca_file: ca\n", "c.yaml");
  ASSERT_TRUE(config.ok()) << config.status();
  EXPECT_THAT(Describe(*config), HasSubstr("migration TLS, CA ca\n"));
}

}  // namespace
}  // namespace graphdb::config
