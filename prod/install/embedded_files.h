// The text files that `graphdb install` writes. BUILD.bazel generates the definitions.
#pragma once

namespace graphdb::install {

extern const char* const kClusterUnit;        // prod/server/graphdb.service
extern const char* const kMilestone2Unit;     // prod/server/graphdb-milestone2.service
extern const char* const kClusterExample;     // config.yaml.example
extern const char* const kMilestone2Example;  // milestone2.yaml.example
extern const char* const kProxyUnit;          // prod/proxy/graphdb-write-proxy.service
extern const char* const kProxyExample;       // write-proxy.yaml.example
extern const char* const kAlertRules;         // prod/metrics/monitoring/alerts.yaml
extern const char* const kDashboard;          // prod/metrics/monitoring/dashboard.json

}  // namespace graphdb::install
