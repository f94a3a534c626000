using System.Collections.Immutable;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.TestKit;

/// <summary>The files of a managed network in a simulated state directory.</summary>
internal sealed class VirtualRosterStore : IRosterStore
{
    public string? Profile { get; set; }

    public ImmutableList<ReadOnlyMemory<byte>> Log { get; set; } = [];

    public PendingRecovery? Recovery { get; set; }

    public bool IsFull { get; set; }

    public string? ReadProfile() => Profile;

    public void WriteProfile(string json) => Profile = IsFull ? throw Full() : json;

    public PendingRecovery? ReadRecovery() => Recovery;

    public void WriteRecovery(PendingRecovery? recovery) => Recovery = IsFull && recovery is not null ? throw Full() : recovery;

    public IReadOnlyList<ReadOnlyMemory<byte>> ReadLog() => Log;

    public void Append(IReadOnlyList<ReadOnlyMemory<byte>> records) => Log = IsFull ? throw Full() : Log.AddRange(records);

    /// <returns>An action that restores the present content.</returns>
    public Action BackUp()
    {
        string? profile = Profile;
        ImmutableList<ReadOnlyMemory<byte>> log = Log;
        return () =>
        {
            Profile = profile;
            Log = log;
        };
    }

    private static IOException Full() => new("the disk is full");
}
