"""The parts of test_meaning.py: random statements, their spellings, and the places in which they run."""
