// ResultStream: turns the rows of a statement into responses.
#pragma once
