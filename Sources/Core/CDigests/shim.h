// The system's libmd. Only WeirAnalytics imports this module.
#include <md5.h>
#include <sha1.h>
#include <sha2.h>
