using System.Globalization;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Output;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Hub;

/// <summary>Writes hub events as human-readable lines.</summary>
internal sealed class HubTextView(IReadOnlyList<string> urls, HubGate hub, bool wantsToken, LineWriter output, TimeProvider time) : IHubView
{
    public void Ready()
    {
        foreach (string url in urls)
            output.Write($"hub on {url}");
        output.Write($"join it:  {ShellCommand.Program} join {ShellCommand.Quoted(WebSocket(ListenAddress.Callable(urls[0])))} --network NAME{(wantsToken ? " --hub-token-file FILE" : "")}");
        output.Write($"STUN {(hub.StunAddresses.Count > 0 ? $"on UDP {string.Join(", ", hub.StunAddresses)}" : "off")}, relay {(hub.Relays ? "on" : "off")}");
    }

    public void Opened(DateTimeOffset at, PeerId peer, NetworkName? network) => Write(at, $"+ {peer.ToShortString()}  {Name(network)}");

    public void Entered(DateTimeOffset at, PeerId peer, NetworkName? network) => Write(at, $"> {peer.ToShortString()}  {Name(network)}");

    public void Closed(DateTimeOffset at, PeerId peer, NetworkName? network, string reason) =>
        Write(at, $"- {peer.ToShortString()}  {Name(network)}  {Printable.Of(reason)}");

    public void Rejected(DateTimeOffset at, string reason, PeerId? peer) => Write(at, $"! {peer?.ToShortString() ?? "unknown"}  refused: {reason}");

    public void Banned(DateTimeOffset at, HubBan ban) => Write(
        at,
        $"x {ban.PeerId?.ToShortString() ?? "all ids"}{(ban.Address is null ? "" : $"  at {Printable.Of(ban.Address)}")}  banned until {Time(ban.Until)}");

    public void Process(DateTimeOffset at, string address, string state) => Write(at, $"= {address}  {state}");

    /// <summary>The URL with which peers connect.</summary>
    internal static string WebSocket(string url) => string.Concat("ws", url.AsSpan("http".Length));

    private static string Name(NetworkName? network) => network is { } known ? Printable.Of(known.Value) : "-";

    private void Write(DateTimeOffset at, string line) =>
        output.Write($"{Time(at)}  {line}");

    private string Time(DateTimeOffset at) => TimeZoneInfo.ConvertTime(at, time.LocalTimeZone).ToString("HH:mm:ss", CultureInfo.InvariantCulture);
}
