// Statement: the thread, the memory and the client of one running request.
#pragma once
