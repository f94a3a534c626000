using System.Collections.Immutable;
using System.Globalization;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Lab.Machines;

/// <summary>A virtual machine in the plan: a network namespace with its own address.</summary>
/// <param name="Number">Its number, from 1, which determines its address.</param>
/// <param name="Runs">The hubs and peers on it.</param>
/// <param name="Impairment">The bandwidth, delay and loss of its line at the start.</param>
/// <param name="Router">The router whose LAN it starts in; null in a lab without routers.</param>
internal sealed record LabMachine(int Number, string Name, ImmutableArray<string> Runs, NetworkImpairment Impairment, LabRouter? Router = null);

/// <summary>The bandwidth, delay, jitter and loss that apply to each packet that a machine sends or receives.</summary>
/// <param name="Delay">The one-way delay. A packet between two machines has the delays of both.</param>
/// <param name="Jitter">The maximum deviation from the delay. Packets keep their order.</param>
/// <param name="Loss">The share of packets that get lost, 0 to 1.</param>
internal sealed record NetworkImpairment(TimeSpan Delay, TimeSpan Jitter, double Loss)
{
    /// <summary>A line without a limit, delay or loss.</summary>
    public static NetworkImpairment None { get; } = new(TimeSpan.Zero, TimeSpan.Zero, 0);

    /// <summary>The bandwidth of each direction, which counts whole Ethernet frames; null for no limit.</summary>
    public long? BitsPerSecond { get; init; }

    /// <summary>Whether there is no limit, delay or loss.</summary>
    public bool IsNone => this == None;

    /// <summary><c>256 kbit/s, 40 ms ± 5 ms, 1 % loss</c>.</summary>
    public override string ToString() => IsNone ? "none" : string.Join(", ", Parts());

    private IEnumerable<string> Parts()
    {
        if (BitsPerSecond >= 1_000_000)
            yield return string.Create(CultureInfo.InvariantCulture, $"{BitsPerSecond / 1e6:0.###} Mbit/s");
        else if (BitsPerSecond is not null)
            yield return string.Create(CultureInfo.InvariantCulture, $"{BitsPerSecond / 1e3:0.###} kbit/s");
        if (Delay > TimeSpan.Zero)
            yield return string.Create(CultureInfo.InvariantCulture, $"{Delay.TotalMilliseconds:0.#} ms{(Jitter > TimeSpan.Zero ? $" ± {Jitter.TotalMilliseconds:0.#} ms" : "")}");
        if (Loss > 0)
            yield return string.Create(CultureInfo.InvariantCulture, $"{Loss * 100:0.##} % loss");
    }
}
