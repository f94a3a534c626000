using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The identity and state of one bucket of the home network, as the components of its store see it.</summary>
/// <param name="id">See <see cref="BucketName.IdIn"/>.</param>
/// <param name="state">The state that other threads read.</param>
internal sealed class Bucket(ulong id, NetworkName home, BucketState state)
{
    public ulong Id => id;

    public NetworkName Home => home;

    public BucketState State => state;

    public bool IsDefault => id == BucketName.DefaultId;

    /// <summary>The id as operators see it.</summary>
    public string IdText => TextOf(id);

    /// <summary>The network name in the bucket's keys and rows. Signatures cover keys, so no entry is valid in another bucket.</summary>
    public NetworkName KeyNetwork => IsDefault ? home : NetworkName.Parse(PrefixOf(home) + IdText);

    /// <summary>Null while a member that keeps all buckets knows only the id.</summary>
    public BucketName? Name { get; set; }

    /// <summary>Whether the settings include it.</summary>
    public bool IsKept { get; init; }

    /// <summary>When it was opened, or last used by the application.</summary>
    public MonotonicTime UsedAt { get; set; }

    /// <summary>Whether this is the default bucket of a member that does not keep it, and so holds only durable messages.</summary>
    public bool KeepsOnlyQueues { get; set; }

    public static string TextOf(ulong id) => id.ToString("x12", CultureInfo.InvariantCulture);

    /// <summary>The id of the bucket whose rows are stored under a name; null if they do not belong to a named bucket of this home network.</summary>
    public static ulong? IdOf(NetworkName keyNetwork, NetworkName home)
    {
        string prefix = PrefixOf(home);
        if (!keyNetwork.WireName.StartsWith(prefix, StringComparison.Ordinal))
            return null;
        ReadOnlySpan<char> text = keyNetwork.WireName.AsSpan(prefix.Length);
        return ulong.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out ulong id) ? id : null;
    }

    public override string ToString() => Name?.Value ?? $"#{IdText}";

    public static string PrefixOf(NetworkName home) =>
        $"${Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(home.WireName)).AsSpan(0, 8))}.";
}

/// <summary>The state of a bucket that any thread may read. The storage actor writes it.</summary>
internal sealed class BucketState
{
    /// <summary>Changes that no other member is known to have.</summary>
    internal volatile int PendingCount;

    /// <summary>Whether this peer has the documents that the bucket's other keepers have.</summary>
    internal volatile CatchUpState CatchUp;

    /// <summary>Set by the first read that has waited in vain for the bucket to catch up. Later reads return what has arrived.</summary>
    internal volatile bool IsSlow;

    /// <summary>Set from when a room has refused documents for lack of memory, until a comparison has found none missing.</summary>
    internal volatile bool LacksMemory;
}
