// Registry: the statements that are running on a node.
#pragma once
