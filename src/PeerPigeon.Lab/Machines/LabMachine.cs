using System.Collections.Immutable;
using System.Globalization;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Lab.Machines;

/// <summary>A virtual machine in the plan: a network namespace with its own address.</summary>
/// <param name="Number">Its number, from 1, which determines its address.</param>
/// <param name="Runs">The hubs and peers on it.</param>
/// <param name="Impairment">The delay and loss of its network connection.</param>
/// <param name="Router">The router whose LAN it starts in; null in a lab without routers.</param>
internal sealed record LabMachine(int Number, string Name, ImmutableArray<string> Runs, NetworkImpairment Impairment, LabRouter? Router = null);

/// <summary>The delay, jitter and loss that apply to each packet that a machine sends or receives.</summary>
/// <param name="Delay">The one-way delay. A packet between two machines has the delays of both.</param>
/// <param name="Jitter">The maximum deviation from the delay. Packets keep their order.</param>
/// <param name="Loss">The share of packets that get lost, 0 to 1.</param>
internal sealed record NetworkImpairment(TimeSpan Delay, TimeSpan Jitter, double Loss)
{
    /// <summary>Whether there is neither delay nor loss.</summary>
    public bool IsNone => Delay == TimeSpan.Zero && Loss == 0;

    /// <summary><c>40 ms ± 5 ms, 1 % loss</c>.</summary>
    public override string ToString() => IsNone ? "none" : string.Join(", ", Parts());

    private IEnumerable<string> Parts()
    {
        if (Delay > TimeSpan.Zero)
            yield return string.Create(CultureInfo.InvariantCulture, $"{Delay.TotalMilliseconds:0.#} ms{(Jitter > TimeSpan.Zero ? $" ± {Jitter.TotalMilliseconds:0.#} ms" : "")}");
        if (Loss > 0)
            yield return string.Create(CultureInfo.InvariantCulture, $"{Loss * 100:0.##} % loss");
    }
}
