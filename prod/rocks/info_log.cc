#include "prod/rocks/info_log.h"

#include <fcntl.h>
#include <rocksdb/env.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>
#include <cstdio>
#include <ctime>
#include <mutex>
#include <utility>

namespace graphdb::prod {
namespace {

constexpr off_t kFileBytesMax = off_t{10} << 20;
constexpr size_t kLineBytesMax = size_t{16} << 10;

class InfoLog final : public rocksdb::Logger {
 public:
  explicit InfoLog(std::string file) : file_(std::move(file)), descriptor_(Open()) {}
  ~InfoLog() override {
    if (descriptor_ >= 0) close(descriptor_);
  }

  using rocksdb::Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    char line[kLineBytesMax];
    const std::time_t now = std::time(nullptr);
    std::tm utc{};
    size_t size = std::strftime(line, sizeof(line), "%FT%TZ ", gmtime_r(&now, &utc));
    const int text = std::vsnprintf(line + size, sizeof(line) - size, format, arguments);
    size = std::min(size + static_cast<size_t>(std::max(text, 0)), sizeof(line) - 1);
    if (line[size - 1] != '\n') line[size++] = '\n';

    const std::lock_guard<std::mutex> lock(mutex_);
    if (descriptor_ < 0 || write(descriptor_, line, size) < 0) return;
    if (lseek(descriptor_, 0, SEEK_CUR) < kFileBytesMax) return;
    close(descriptor_);
    std::rename(file_.c_str(), (file_ + ".old").c_str());
    descriptor_ = Open();
  }

 private:
  int Open() const { return open(file_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644); }

  const std::string file_;
  std::mutex mutex_;
  int descriptor_;
};

}  // namespace

std::shared_ptr<rocksdb::Logger> OpenInfoLog(const std::string& folder) {
  return std::make_shared<InfoLog>(folder + "/LOG");
}

}  // namespace graphdb::prod
