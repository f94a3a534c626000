using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Internal.Base.State;
using PeerPigeon.Core;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>The simulated state directory of a <see cref="TestPeer"/>: its documents, records, roster, encryption keys and LAN neighbours.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The record storage holds only managed memory.")]
internal sealed class TestState(VirtualDisk disk)
{
    private readonly KeptRecords _records = new();
    private readonly LanMemory _lan = new();
    private MessageCipher? _cipher;
    private string? _members;

    public VirtualDisk Disk => disk;

    public required VirtualRosterStore Roster { get; init; }

    public bool IsFull
    {
        get => disk.IsFull;
        set => disk.IsFull = Roster.IsFull = value;
    }

    public long Bytes => disk.DocumentBytes + disk.QueueBytes + Roster.Log.Sum(record => (long)record.Length);

    /// <returns>An action that restores the present content. Encryption keys rotate, so a backup counts as having none.</returns>
    public Action BackUp() => disk.BackUp() + Roster.BackUp() + (() => _cipher = null);

    /// <summary>Replaces the volatile storage of a new run with what earlier runs have left.</summary>
    public MeshPorts Attach(MeshPorts ports) =>
        ports with
        {
            Documents = disk.Open(), Records = _records, Cipher = _cipher ??= ports.Cipher, LanMemory = _lan,
            Members = new(_members, text => _members = IsFull ? _members : text),
        };

    // A mesh clears a plain MemoryRecordStorage when it leaves a network.
    private sealed class KeptRecords : IRecordStorage
    {
        private readonly MemoryRecordStorage _memory = new();

        public ValueTask<IRecordStore> OpenAsync(RecordRules rules, StoreBounds bounds, DateTimeOffset now, int slice = 0, int slices = 1) =>
            _memory.OpenAsync(rules, bounds, now, slice, slices);

        public ValueTask DisposeAsync() => _memory.DisposeAsync();
    }
}
