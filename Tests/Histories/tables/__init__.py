"""The history test of stored tables: a model, and the operations that go through it and through Weir."""
