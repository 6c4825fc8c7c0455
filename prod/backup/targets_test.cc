// Goal: a folder keeps the contract of ObjectStore; encrypted objects open only with their key and
// under their name; and the files with secrets are read as people save them.
#include "prod/backup/targets.h"

#include <filesystem>
#include <fstream>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/backup/blocking_store.h"
#include "prod/backup/secret_files.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::backup {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class TargetsTest : public ::testing::Test {
 protected:
  std::string Write(const std::string& name, const std::string& text) const {
    std::ofstream(folder_ + "/" + name, std::ios::binary) << text;
    return folder_ + "/" + name;
  }
  static std::vector<std::string> Names(const StorePtr& store, const std::string& after) {
    std::vector<std::string> names;
    const env::ObjectPage page = store->List(after).value();
    names.reserve(page.objects.size());
    for (const auto& object : page.objects) names.push_back(object.name);
    return names;
  }
  static std::string Why(const absl::Status& status) { return std::string(status.message()); }

  const std::string folder_ = prod::FreshFolder();
  const StorePtr plain_ = MakeFolderStore(folder_ + "/target/below");
  const std::string old_key_ = std::string(64, 'a');
  const std::string new_key_ = std::string(64, 'B');
};

TEST_F(TargetsTest, AFolderListsItsObjectsInTheOrderOfTheirNames) {
  EXPECT_THAT(Why(plain_->List("").status()), HasSubstr("No such file"));
  for (const char* name : {"a/b/2", "a-1", "a/b/1", "a/c/1", "b"})
    ASSERT_TRUE(plain_->Put(name, name).ok());
  EXPECT_THAT(Names(plain_, ""), ElementsAre("a-1", "a/b/1", "a/b/2", "a/c/1", "b"));
  EXPECT_THAT(Names(plain_, "a/b/1"), ElementsAre("a/b/2", "a/c/1", "b"));
  EXPECT_EQ(plain_->Get("a/c/1").value(), "a/c/1");
  EXPECT_TRUE(plain_->Remove("a/c/1").ok());
  EXPECT_TRUE(plain_->Remove("a/c/1").ok());
  EXPECT_TRUE(absl::IsNotFound(plain_->Get("a/c/1").status()));
  EXPECT_FALSE(std::filesystem::exists(folder_ + "/target/below/a/c"));
}

TEST_F(TargetsTest, AnEncryptedObjectNeedsItsKeyAndItsName) {
  const StorePtr before = WithEncryption(plain_, Write("old", old_key_));
  ASSERT_TRUE(before->Put("one", "the content").ok());
  const std::string stored = plain_->Get("one").value();
  EXPECT_THAT(stored, Not(HasSubstr("content")));
  EXPECT_EQ(WithEncryption(plain_, Write("both", new_key_ + "\n" + old_key_))->Get("one").value(),
            "the content");
  EXPECT_THAT(Why(WithEncryption(plain_, Write("new", new_key_))->Get("one").status()),
              HasSubstr("a key that is not in"));
  EXPECT_THAT(Why(WithEncryption(plain_, "")->Get("one").status()), HasSubstr("no key was given"));
  ASSERT_TRUE(plain_->Put("two", stored).ok());
  EXPECT_TRUE(absl::IsDataLoss(before->Get("two").status()));
  for (size_t i = 0; i < stored.size(); ++i) {
    std::string changed = stored;
    changed[i] ^= 1;
    for (const std::string& damaged : {changed, stored.substr(0, i)}) {
      Write("target/below/one", damaged);
      EXPECT_FALSE(before->Get("one").ok()) << i;
    }
  }
}

// Another implementation has written these bytes by docs/formats/backup.md.
TEST_F(TargetsTest, AnEncryptedObjectOfVersionOneStaysReadable) {
  const std::string object = absl::HexStringToBytes(
      "474442435259505401ba4eddb7648dab02070707070707070707070707"
      "373336b02aad98e7707b0eaabba910cd36a5e9");
  ASSERT_TRUE(plain_->Put("one", object).ok());
  EXPECT_EQ(WithEncryption(plain_, Write("key", old_key_))->Get("one").value_or(""), "abc");
}

TEST_F(TargetsTest, SecretFilesMayBeSavedInAnyUsualWay) {
  const auto keys =
      ReadKeys(Write("keys", "\xef\xbb\xbf# now\r\n" + new_key_ + " \r\n\r\n" + old_key_));
  EXPECT_THAT(keys.value(), ElementsAre(std::string(32, '\xbb'), std::string(32, '\xaa')));
  EXPECT_THAT(Why(ReadKeys(Write("keys", old_key_ + "\nhunter2\n")).status()),
              ::testing::AllOf(HasSubstr("keys:2: expected"), Not(HasSubstr("hunter2"))));
  EXPECT_TRUE(absl::IsInvalidArgument(ReadKeys(folder_ + "/absent").status()));
  for (const std::string head : {"", "[prod]\r\n", "[x]\na=1\n[default]\n", "\xef\xbb\xbf"}) {
    const auto found = ReadCredentials(
        Write("aws", head + "aws_access_key_id = id\r\n\r\nAWS_SECRET_ACCESS_KEY=s/e+c=\r\n"));
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_EQ(found->key_id + " " + found->secret, "id s/e+c=");
  }
  EXPECT_THAT(Why(ReadCredentials(Write("aws", "hunter2\n")).status()), Not(HasSubstr("hunter2")));
}

TEST_F(TargetsTest, OnlyPlainUrlsAreOpened) {
  Targets targets({}, nullptr);
  for (const char* url : {"", "/mnt/x", "file:x", "file://host/x", "http://x/y", "s3://",
                          "s3://b//x", "s3://id:secret@b/x", "s3://b/../x", "s3://b/x?y=1"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(targets.Open(url).status())) << url;
  }
  EXPECT_EQ(ShownUrl("s3://id:se/cret@b/x?token=1"), "s3://b/x");
}

Task<std::string> PutAndGet(env::ObjectStore& store) {
  auto put = store.Put("x/y", "bytes");
  EXPECT_TRUE((co_await put).ok());
  auto got = store.Get("x/y");
  co_return (co_await got).value();
}

TEST_F(TargetsTest, AProgramWithoutALoopPumpsItsCalls) {
  Targets targets({}, nullptr);
  const auto store = targets.Open("file://" + folder_ + "/pumped/").value();
  EXPECT_EQ(env::RunBlocking(PutAndGet(*store), [&] { targets.Pump(); }), "bytes");
}

}  // namespace
}  // namespace graphdb::backup
