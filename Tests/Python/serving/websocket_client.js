// Talks to `weir serve` with the WebSocket of Node, which DolphinDB's JavaScript client uses, and prints the messages.
const socket = new WebSocket(`ws://127.0.0.1:${process.argv[2]}/`, ["streaming"])
socket.binaryType = "arraybuffer"
const send = (body, objects = "") =>
  socket.send(Buffer.from(`API2 0 ${body.length} / 0_1_8_8\n${body}${objects}`, "latin1"))
const string = (text) => `\x12\0${text}\0`

socket.onopen = () => {
  send("connect\nlogin\nadmin\n123456")
  send("script\nshare streamTable(1..100000 as id) as s; print(`shared); exec id from s")
  const [port, offset] = ["\x04\0\0\0\0\0", "\x04\0\x9f\x86\x01\0"] // 0 and 99999
  send("function\npublishTable\n5\n1\n", string("localhost") + port + string("s") + string("a") + offset)
}
let count = 0
socket.onmessage = ({ data }) => {
  console.log(data.byteLength, Buffer.from(data).subarray(-4).toString("hex"))
  if (++count == 6) socket.close(1000)
}
socket.onclose = ({ code }) => console.log(code)
