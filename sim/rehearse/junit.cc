#include "sim/rehearse/junit.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"

namespace graphdb::sim::rehearse {
namespace {

// XML does not allow U+FFFE and U+FFFF, even as references.
std::string XmlText(absl::string_view text) {
  return absl::StrReplaceAll(text, {{"&", "&amp;"},
                                    {"<", "&lt;"},
                                    {">", "&gt;"},
                                    {"\"", "&quot;"},
                                    {"\xef\xbf\xbe", "\\ufffe"},
                                    {"\xef\xbf\xbf", "\\uffff"}});
}

}  // namespace

std::string JunitXml(const std::string& suite, const std::vector<TestCase>& cases,
                     const std::string& output) {
  using Status = TestCase::Status;
  const auto count = [&cases](Status status) {
    return absl::c_count_if(cases, [status](const TestCase& one) { return one.status == status; });
  };
  std::string xml = absl::StrFormat(
      "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n"
      "<testsuite name=\"%s\" tests=\"%d\" failures=\"%d\" errors=\"%d\">\n",
      suite, cases.size(), count(Status::kFailed), count(Status::kUndecided));
  for (const TestCase& one : cases) {
    absl::StrAppendFormat(&xml, "<testcase classname=\"%s\" name=\"%s\">", suite,
                          XmlText(one.name));
    if (one.status != Status::kPassed) {
      const char* const tag = one.status == Status::kFailed ? "failure" : "error";
      const std::string details = XmlText(one.details);
      absl::StrAppendFormat(&xml, "<%s type=\"%s\" message=\"%s\">%s</%s>", tag, one.oracle,
                            details.substr(0, details.find('\n')), details, tag);
    }
    xml += "</testcase>\n";
  }
  return absl::StrCat(xml, "<system-out>", XmlText(output),
                      "</system-out>\n</testsuite>\n</testsuites>\n");
}

}  // namespace graphdb::sim::rehearse
