using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab.Clients;

/// <summary>What the clients of a <see cref="Crowd"/> noticed, as they say several times a second.</summary>
/// <param name="Clients">How many there are.</param>
/// <param name="Connected">How many have a hub now.</param>
/// <param name="AnsweredAt">When the oldest of the latest pings of each was sent that a hub has answered.</param>
/// <param name="SignalledAt">When the oldest of the latest signals of each was sent.</param>
/// <param name="Miscounted">How many were told a wrong number of members of their network.</param>
/// <param name="Foreign">Times that one heard of a peer of another network.</param>
internal sealed record ClientsReport(int Clients, int Connected, DateTimeOffset AnsweredAt, DateTimeOffset SignalledAt, int Miscounted, long Foreign)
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
        ["foreign"] = Foreign,
    };

    public static ClientsReport Of(JObject said) => new(
        (int)said["clients"]!, (int)said["connected"]!, Time(said["answeredAt"]!), Time(said["signalledAt"]!), (int)said["miscounted"]!,
        (long)said["foreign"]!);

    /// <summary>What is wrong now; null: all are connected, and a hub has answered each since then.</summary>
    public string? NotConnected(DateTimeOffset since) => Mixed()
        ?? (Connected < Clients ? $"{Clients - Connected} of {Clients} clients have no hub" : AnsweredAt < since ? "some clients get no answer from their hub" : null);

    /// <summary>What is wrong now; null: all are connected, and each has got a signal that was sent since then.</summary>
    public string? NotServed(DateTimeOffset since) =>
        NotConnected(since) ?? (SignalledAt < since ? "some signals do not arrive" : null);

    /// <summary>What is wrong now; null: all know how many members their networks have.</summary>
    public string? NotCounted() => Mixed() ?? (Miscounted > 0 ? $"{Miscounted} of {Clients} clients are told a wrong number of members" : null);

    private static DateTimeOffset Time(JToken milliseconds) => DateTimeOffset.FromUnixTimeMilliseconds((long)milliseconds);

    private string? Mixed() => Foreign > 0 ? $"clients heard {Foreign} times of peers of other networks" : null;
}
