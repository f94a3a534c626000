// A minimal client for SignalR's JSON protocol, so that the sample needs no npm. Use @microsoft/signalr in an application.
const Separator = "\x1e", Invocation = 1, StreamItem = 2, Completion = 3, StreamInvocation = 4, Ping = 6;

/** Returns call(method, args, onItem), which starts a stream if onItem is given. */
export async function connect(path) {
  const socket = new WebSocket(location.origin.replace("http", "ws") + path);
  const send = message => socket.send(JSON.stringify(message) + Separator);
  const lost = new Promise((_, reject) => socket.onclose = () => reject(new Error("The connection is lost. Reload the page.")));
  const calls = new Map();
  let lastId = 0;

  function receive({ type, invocationId, item, result, error }) {
    const call = calls.get(invocationId);
    if (type === Ping) {
      send({ type: Ping });
    } else if (type === StreamItem) {
      call.onItem(item);
    } else if (type === Completion) {
      calls.delete(invocationId);
      if (error) call.reject(new Error(error.split("HubException: ").pop()));
      else call.resolve(result);
    }
  }

  socket.onmessage = ({ data }) => data.split(Separator).filter(Boolean).forEach(text => receive(JSON.parse(text)));
  await Promise.race([lost, new Promise(resolve => socket.onopen = resolve)]);
  send({ protocol: "json", version: 1 });

  return (target, args, onItem) => Promise.race([lost, new Promise((resolve, reject) => {
    const invocationId = String(++lastId);
    calls.set(invocationId, { resolve, reject, onItem });
    send({ type: onItem ? StreamInvocation : Invocation, invocationId, target, arguments: args });
  })]);
}
