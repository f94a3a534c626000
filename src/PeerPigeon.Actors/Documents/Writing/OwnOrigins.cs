using System.Runtime.InteropServices;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Chooses the origins of this run's creations: consecutive numbers from a random start, in a replica that many runs share.</summary>
/// <remarks>A removal lists many ranges of one replica, so the deletions of a run cost one range instead of one entry.</remarks>
/// <param name="mesh">Identifies this peer, and supplies randomness.</param>
/// <param name="known">The origins that are in use or have ended.</param>
internal sealed class OwnOrigins(MeshContext mesh, Origins known, RunClock run)
{
    private const int Replicas = 16, Attempts = 8;

    // The id of a durable message has 47 bits for an owned origin. Few runs share that space, so it is enough.
    private const long SharedStarts = 1L << 52, OwnedStarts = 1L << 46;

    private readonly ClockSteps _steps = new(run.Clock);

    /// <summary>The numbers used so far. Shared and owned creations are numbered apart, so that neither has gaps.</summary>
    public (Block Shared, Block Owned) Blocks { get; set; }

    /// <summary>Whether this run has created a shared origin, and can be sure that no other has continued from it.</summary>
    public bool IsOwn(Dot origin)
    {
        Dot next = Peek(owner: null);
        return origin.Replica == next.Replica && origin.Number >= Blocks.Shared.First && origin.Number < next.Number;
    }

    /// <summary>The origin that the next creation will have.</summary>
    public Dot Peek(PeerId? owner)
    {
        // A machine that was reverted with its memory would repeat its numbers. It notices by its clock, or by meeting them in the store.
        if (_steps.Detect())
            Blocks = default;
        Block block = owner is null ? Blocks.Shared : Blocks.Owned;
        for (var attempt = 0; block.First == 0 || known.HasEnded(owner, block.Next) || known.PlacesOf(owner, block.Next).Any(); attempt++)
        {
            Random random = mesh.Ports.NewRandom();
            long first = random.NextInt64(1, owner is null ? SharedStarts : OwnedStarts);
            // A malicious peer may have ended all origins of the usual replica.
            ulong replica = attempt < Attempts ? 1 + (OwnerPrefix.Of(mesh.Self) % Replicas) : (ulong)random.NextInt64();
            block = new(first, new Dot(replica, first));
        }

        Blocks = owner is null ? Blocks with { Shared = block } : Blocks with { Owned = block };
        return block.Next;
    }

    public Dot Next(PeerId? owner)
    {
        Dot origin = Peek(owner);
        Dot next = origin with { Number = origin.Number + 1 };
        Blocks = owner is null
            ? Blocks with { Shared = Blocks.Shared with { Next = next } }
            : Blocks with { Owned = Blocks.Owned with { Next = next } };
        return origin;
    }

    /// <summary>Consecutive origins.</summary>
    [StructLayout(LayoutKind.Auto)]
    internal readonly record struct Block(long First, Dot Next);
}
