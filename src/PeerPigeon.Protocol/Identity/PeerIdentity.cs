namespace PeerPigeon.Protocol;

/// <summary>A case-insensitive peer id, used as the key of per-peer state.</summary>
/// <remarks>
/// A <see cref="PeerId"/> is an address. It keeps its spelling, because hubs and legacy peers treat <c>AB…</c> and <c>ab…</c> as two sessions.
/// Any peer can send either spelling, so whatever is known about a peer (its key, its routes, its score) is kept under this type. Every id converts
/// to
/// it implicitly, which leaves no way to look such a fact up by spelling.
/// </remarks>
internal readonly record struct PeerIdentity : IComparable<PeerIdentity>
{
    private PeerIdentity(PeerId id) => Id = id;

    /// <summary>The id in lower case, as a peer with a key writes its own.</summary>
    public PeerId Id { get; }

    public static implicit operator PeerIdentity(PeerId id) => new(id.ToLowerCase());

    public int CompareTo(PeerIdentity other) => Id.CompareTo(other.Id);

    public override string ToString() => Id.ToString();
}
