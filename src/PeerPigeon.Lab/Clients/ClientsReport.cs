using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab.Clients;

/// <summary>The status of a <see cref="SyntheticClientPool"/>, which its process prints several times a second.</summary>
/// <param name="Connected">The number of clients connected to a hub.</param>
/// <param name="AnsweredAt">Every client has received a pong for a ping sent at or after this time.</param>
/// <param name="SignalledAt">Every client has received a signal sent at or after this time.</param>
/// <param name="Miscounted">The number of clients whose hub reports a wrong member count for their network.</param>
/// <param name="IsolationViolations">How often a client received the id of a peer in another network.</param>
internal sealed record ClientsReport(
    int Clients, int Connected, DateTimeOffset AnsweredAt, DateTimeOffset SignalledAt, int Miscounted, long IsolationViolations)
{
    public JObject ToJson() => new()
    {
        ["event"] = "clients",
        ["timestamp"] = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(),
        ["clients"] = Clients,
        ["connected"] = Connected,
        ["answeredAt"] = AnsweredAt.ToUnixTimeMilliseconds(),
        ["signalledAt"] = SignalledAt.ToUnixTimeMilliseconds(),
        ["miscounted"] = Miscounted,
        ["foreign"] = IsolationViolations,
    };

    public static ClientsReport Of(JObject json) => new(
        (int)json["clients"]!, (int)json["connected"]!, Time(json["answeredAt"]!), Time(json["signalledAt"]!), (int)json["miscounted"]!,
        (long)json["foreign"]!);

    /// <summary>Checks that all clients are connected and got a pong for a ping sent since then; returns the failure, or null.</summary>
    public string? CheckConnected(DateTimeOffset since) => CheckIsolation()
        ?? (Connected < Clients ? $"{Clients - Connected} of {Clients} clients are not connected to a hub" : AnsweredAt < since ? "some clients get no answer from their hub" : null);

    /// <summary>Checks also that each client received a signal sent since then; returns the failure, or null.</summary>
    public string? CheckServed(DateTimeOffset since) =>
        CheckConnected(since) ?? (SignalledAt < since ? "some signals do not arrive" : null);

    /// <summary>Checks that all clients have the right member count; returns the failure, or null.</summary>
    public string? CheckCounted() => CheckIsolation() ?? (Miscounted > 0 ? $"{Miscounted} of {Clients} clients received a wrong member count" : null);

    private static DateTimeOffset Time(JToken milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds((long)milliseconds);

    private string? CheckIsolation() => IsolationViolations > 0 ? $"clients received {IsolationViolations} notifications about peers of other networks" : null;
}
