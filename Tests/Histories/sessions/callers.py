"""The ways in which a session calls the function of an operation. None of them may change what the function does."""

CALLERS = {
    "direct": "{f}()",
    "each": "each(onlyAt{{f}, 0}, 0 1)[0]",
    "metacode": "eval(makeCall(onlyAt, {f}, 0, 0))",
    "job": 'getJobReturn(submitJob("caller", "", {f}), true)',
    "peach": "peach(onlyAt{{f}, 0}, 0 1)[0]",
    "ploop": "ploop(onlyAt{{f}, 1}, 0 1)[1]",
    "mr": "mr(sqlDS(<select * from callerParts>), inPart{{f}})[1]",
    "handler": 'inHandler({f}, "{f}")',
}
"""`{f}` stands for the function. The first call of a parallel loop runs in the session's thread, and the second one
in a thread of the pool."""

TABLES = """callerRows = table(0 1 as place)
share database("", VALUE, 0 1).createPartitionedTable(callerRows, `callerParts, `place) as callerParts
go
callerCount = tableInsert(callerParts, callerRows)
share table(1:0, `name`text`hasFailed, [STRING, BLOB, BOOL]) as callerResults
share streamTable([0] as place) as callerTrigger"""

FUNCTIONS = """def onlyAt(f, wanted, place) {
  if (place == wanted) return f()
  sleep(3)
  return ""
}
def inPart(f, part) { return onlyAt(f, 1, part.place[0]) }
def handle(f, name, rows) {
  try { result = (f(), false) } catch (e) { result = (e[1], true) }
  tableInsert(objByName("callerResults"), name, blob(result[0]), result[1])
}
def inHandler(f, action) {
  subscribeTable(tableName="callerTrigger", actionName=action, offset=0, handler=handle{f, action})
  do { sleep(1); r = select * from objByName("callerResults") where name = action } while (size(r) == 0)
  unsubscribeTable(tableName="callerTrigger", actionName=action)
  if (r.hasFailed[0]) throw string(r.text[0])
  return string(r.text[0])
}
def cancelled(f, wait) {
  job = submitJob("cancelled", "", f); sleep(wait)
  try { cancelJob(job) } catch (ended) {}
  return getJobReturn(job, true)
}"""
