// The linker's option `--wrap` leads the calls of the wheel's library here; see versions.c.
#pragma once

double __wrap_hypot(double x, double y);
float __wrap_hypotf(float x, float y);
