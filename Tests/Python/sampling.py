"""Shrinks long sweeps in CI. `.ci/slow long` sets WEIR_TEST_SCALE, and so runs them whole."""

import os


def sampled(cases, step, start=0):
    """All cases with WEIR_TEST_SCALE, and otherwise each `step`th one from `start` on."""
    return cases if "WEIR_TEST_SCALE" in os.environ else cases[start % step :: step]
