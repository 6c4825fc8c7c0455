// LoginThrottle: slows down the guessing of passwords. Guesses are counted for each pair of client
// host and user name, so that one host cannot lock a user out everywhere.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/env/time.h"

namespace graphdb::prod {

class LoginThrottle {
 public:
  static constexpr uint32_t kFreeGuesses = 5;
  static constexpr Duration kPauseMax = Duration::Seconds(60);
  static constexpr Duration kForgottenAfter = Duration::Seconds(900);
  static constexpr size_t kKeysMax = 10'000;

  using Key = std::pair<std::string, std::string>;  // host and user

  bool empty() const { return records_.empty(); }
  // How long every password has to be refused, the right one included; zero if not at all.
  Duration Pause(const Key& key, Instant now) const;
  void ForgetIfOld(const Key& key, Instant now);
  // Whether the last wrong guess was the same. An application that keeps sending an old password
  // learns nothing new, so it is not counted again.
  bool Repeats(const Key& key, const std::string& guess) const;

  // A guess is counted before it is checked, so that parallel guesses gain nothing.
  void Begin(const Key& key, Instant now);
  void End(const Key& key, const std::string& guess, bool right);

 private:
  struct Record {
    uint32_t guesses = 0;
    Instant last;
    std::string last_wrong;
  };

  std::map<Key, Record> records_;
};

}  // namespace graphdb::prod
