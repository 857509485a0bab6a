"""Histories of several sessions at once, and their check against docs/isolation.md."""
