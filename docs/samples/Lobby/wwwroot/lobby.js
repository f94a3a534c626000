import { connect } from "./signalr.js";

const $ = id => document.getElementById(id);
const show = text => $("status").textContent = text;
// textContent keeps markup in names and messages as text.
const item = text => Object.assign(document.createElement("li"), { textContent: text });

function on(id, type, action) {
  $(id).addEventListener(type, event => {
    event.preventDefault();
    show("");
    action(event).catch(error => show(error.message));
  });
}

async function request(method, path) {
  const response = await fetch(path, { method });
  if (!response.ok) throw new Error(await response.text() || response.statusText);
}

function showLine({ player, text }) {
  $("chat").append(item(`${player}: ${text}`));
  $("chat").scrollTop = $("chat").scrollHeight;
}

function showTable({ players, scores }) {
  $("players").replaceChildren(...players.map(item));
  $("scores").replaceChildren(...Object.entries(scores).map(([player, points]) => item(`${player}: ${points}`)));
}

let room, call;

on("entrance", "submit", async ({ submitter }) => {
  room = $("room").value;
  await request("POST", `/login/${encodeURIComponent($("name").value.trim())}`);
  if (submitter.value === "open") {
    const guests = $("guests").value.split(",").map(guest => guest.trim()).filter(Boolean);
    await request("PUT", `/rooms/${room}?${new URLSearchParams(guests.map(guest => ["guest", guest]))}`);
  }

  call = await connect("/gateway");
  const key = await call("GetKey", [room]);
  Object.assign($("key"), { hidden: !key, href: URL.createObjectURL(new Blob([key])) });
  $("title").textContent = `${key ? "Private room" : "Room"} ${room}`;
  $("entrance").hidden = true;
  $("game").hidden = false;

  await Promise.all([call("Listen", [room], showLine), call("Watch", [room], showTable)]);
  $("say").inert = true;
  show("The room is closed.");
});
on("say", "submit", async () => {
  const text = $("text").value;
  $("text").value = "";
  await call("Say", [room, text]);
});
on("roll", "click", async () => show(`You rolled ${await call("Roll", [room])}.`));
on("close", "click", () => request("DELETE", `/rooms/${room}`));
