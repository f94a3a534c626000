using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Writes an amount that several peers may add to a counter concurrently, but that must count once.</summary>
/// <remarks>
/// All sums for one purpose take their origin from the same replica, and each is written with a removal of all lower origins. Only the highest
/// survives, by rules that members of earlier versions apply too.
/// </remarks>
/// <param name="mesh">Supplies randomness.</param>
/// <param name="counters">Creates the sums.</param>
internal sealed class ExclusiveSums(MeshContext mesh, DocumentTable table, Writers writers, CounterWrites counters)
{
    /// <summary>The replica for the sums that replace a share of a counter or, without an item, for its imported amount.</summary>
    public static ulong ReplicaOf(string storedName, string item = "") =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{storedName}\n{item}"))) >> 1;

    public static bool IsIn(ulong replica, EntryHead sum) => sum.Causality is { Origins: [var origin] } && origin.Replica == replica;

    /// <summary>Creates a sum, followed by the removal of its rivals. It carries over the amounts of the rivals that this peer has.</summary>
    /// <param name="replica">From <see cref="ReplicaOf"/>.</param>
    /// <param name="rank">Orders concurrent sums. Random bits are appended to break ties.</param>
    /// <param name="amount">The change of the counter's value on this peer.</param>
    /// <exception cref="MeshException">It cannot be written.</exception>
    public EntryHead[] Make(string name, DhtKey key, ulong replica, (long Value, int RandomBits) rank, decimal amount)
    {
        CounterShare[] rivals = [.. CounterShare.AllOf(table, key.Name).Where(share => IsIn(replica, share.Latest))];
        long highest = table.Replica.Origins.EndedOf(owner: null, replica).Ranges.Select(range => range.To)
            .Concat(rivals.Select(share => share.Latest.Causality!.Origins[0].Number)).DefaultIfEmpty().Max();
        long max = JsonNumber.MaxSafeInteger >> rank.RandomBits;
        long next = Math.Max(Math.Min(rank.Value, max), (highest >> rank.RandomBits) + 1);
        if (next > max)
            throw new MeshException(MeshErrors.Conflict, $"counter '{name}' has a share with the maximum timestamp; use another counter");
        Dot origin = new(replica, (next << rank.RandomBits) + mesh.Ports.NewRandom().NextInt64(1L << rank.RandomBits));
        EntryHead sum = counters.MakeSum(name, key, origin, amount + rivals.Sum(share => (decimal)(share.Amount ?? 0)));
        return [sum, writers.Removals.MakeBelow(name, origin)];
    }
}
