// RunOptions::users: a database that requires a login. All clients use World::login.
//
// The functions do nothing without the option, and return false if the run has ended.
//
// Deterministic thread only.
#pragma once

#include "sim/deployment/deployment.h"

namespace graphdb::sim {

bool AddUsers(Deployment& deployment, Side side);
// A node of the side, whose replicas have settled, must refuse a client that has not logged in.
bool CheckLoginIsRequired(Deployment& deployment, Side side);

}  // namespace graphdb::sim
