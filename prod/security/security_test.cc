// Passwords, secret files and certificates, on valid input and at the edges of the invalid.
#include <gtest/gtest.h>

#include <ctime>
#include <string>

#include "absl/strings/str_replace.h"
#include "core/base/password_hash.h"
#include "prod/security/certificates.h"
#include "prod/security/secrets.h"

namespace graphdb::security {
namespace {

using Use = CertificateRequest::Use;

TEST(PasswordTest, OnlyThePasswordMatchesAndEachHashHasItsOwnSalt) {
  const std::string hash = HashPassword("correct horse");
  EXPECT_TRUE(PasswordMatches("correct horse", hash));
  EXPECT_FALSE(PasswordMatches("correct horse ", hash));
  EXPECT_FALSE(PasswordMatches("", ""));
  EXPECT_NE(hash, HashPassword("correct horse"));
}

TEST(PasswordTest, AHashThatIsTooCheapOrTooCostlyIsInvalid) {
  const std::string hash = HashPassword("x");
  EXPECT_TRUE(ParsePasswordHash(hash).has_value());
  for (const char* const other :
       {"ln=13,r=8,p=1", "ln=18,r=8,p=1", "ln=15,r=9,p=1", "ln=15,r=8,p=5"}) {
    EXPECT_FALSE(
        ParsePasswordHash(absl::StrReplaceAll(hash, {{"ln=15,r=8,p=1", other}})).has_value())
        << other;
  }
}

TEST(SecretTest, EditorsAndShellsGiveTheSameSecret) {
  for (const char* const text :
       {" a b", " a b\n", " a b\r\n", "\xef\xbb\xbf a b\r\n\r\n", "\n a b\r"}) {
    EXPECT_EQ(ParseSecret(text, "file").value_or("?"), " a b");
  }
}

TEST(SecretTest, ErrorsDoNotShowTheText) {
  for (const std::string& text :
       {std::string("\n"), std::string("hunter2\nb"), std::string("hunter2\0", 8),
        "hunter2" + std::string(1018, 'x')}) {
    const absl::Status status = ParseSecret(text, "file").status();
    EXPECT_TRUE(absl::IsInvalidArgument(status));
    EXPECT_EQ(status.message().find("hunter2"), absl::string_view::npos);
  }
}

TEST(CertificateTest, NamesItsHostsAndOnlyANodeMayServe) {
  const KeyPair ca = *CreateCertificate({.use = Use::kAuthority, .name = "Test CA", .days = 9}, {});
  const KeyPair node = *CreateCertificate(
      {.name = "node1", .hosts = {"db.example", "10.0.0.1", "::1"}, .days = 2}, ca);
  const CertificateInfo info = Examine(node.cert_pem).value_or(CertificateInfo());
  EXPECT_EQ(info.name, "node1");
  EXPECT_TRUE(info.may_serve);
  EXPECT_LT(std::abs(info.not_after_unix_s - std::time(nullptr) - int64_t{2} * 86400), 600);
  for (const char* const host : {"db.example", "10.0.0.1", "::1"}) {
    EXPECT_TRUE(NamesHost(node.cert_pem, host)) << host;
  }
  EXPECT_FALSE(NamesHost(node.cert_pem, "10.0.0.2"));
  const KeyPair client = *CreateCertificate({.use = Use::kClient, .name = "ann", .days = 1}, ca);
  EXPECT_FALSE(Examine(client.cert_pem).value_or(info).may_serve);
  EXPECT_EQ(Examine(node.cert_pem + ca.cert_pem, true).value_or(info).name, "Test CA");
  EXPECT_FALSE(CreateCertificate({.name = "node2", .days = 1}, node).ok());
  EXPECT_FALSE(CreateCertificate({.name = "node2", .hosts = {"a,DNS:b"}, .days = 1}, ca).ok());
}

}  // namespace
}  // namespace graphdb::security
