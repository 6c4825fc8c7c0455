#include "prod/cli/shell/completion.h"

#include "absl/strings/str_join.h"
#include "gtest/gtest.h"

namespace graphdb::cli {
namespace {

Completions At(const std::string& text) {
  return Complete(text, [](NameKind kind) -> std::vector<std::string> {
    if (kind == NameKind::kLabel) return {"Person", "Pet shop", "P\033[2J", "東京", "東北"};
    if (kind == NameKind::kRelationshipType) return {"PAYS"};
    if (kind == NameKind::kPropertyKey) return {"price"};
    return {kind == NameKind::kCommand ? "param" : "pin"};
  });
}

std::string Proposed(const std::string& text) { return absl::StrJoin(At(text).candidates, ","); }

TEST(CompletionTest, ProposesWhatFitsThePlace) {
  EXPECT_EQ(Proposed("p"), "PROFILE");
  EXPECT_EQ(Proposed(":p"), "param");
  EXPECT_EQ(Proposed("RETURN $"), "pin");
  EXPECT_EQ(Proposed("MATCH (a)-[:p"), "PAYS");
  EXPECT_EQ(Proposed("MATCH (a {p"), "price");
  EXPECT_EQ(Proposed("MATCH (a) RETURN a.p"), "price");
  EXPECT_EQ(Proposed("CALL { mat"), "MATCH");
}

TEST(CompletionTest, QuotesNamesAndOmitsThoseWithControlCharacters) {
  EXPECT_EQ(Proposed("MATCH (a:P"), "Person,`Pet shop`");
  EXPECT_EQ(At("MATCH (a:`Pet").word, "`Pet");
}

TEST(CompletionTest, TheCommonPrefixEndsAtACharacter) {
  EXPECT_EQ(At("MATCH (a:東").CommonPrefix(), "東");
}

}  // namespace
}  // namespace graphdb::cli
