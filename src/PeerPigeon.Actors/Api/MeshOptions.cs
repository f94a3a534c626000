using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;

namespace PeerPigeon.Actors;

/// <summary>What a host decides about one mesh. How the actors behave lives in HOCON, <c>peerpigeon.*</c>.</summary>
/// <remarks>What is left out here is taken from the directory <see cref="StatePath"/>, if that remembers it; else the default holds.</remarks>
public sealed class MeshOptions
{
    // For a key that the configuration lacks, the configuration binder reads the property and writes the result back. That must not turn a default
    // into a choice, which would override NetworkKey and the state directory. The default name is recognised by reference, so it is not interned.
    private static readonly string DefaultNetworkName = new(Protocol.NetworkName.Global.Value);
    private bool _wasFallbackDefaultRead;

    /// <summary>
    /// The home network: 1 to 64 UTF-16 units, no control characters, no <c>:</c>. Remembered: the last one used. Default <c>global</c>.
    /// </summary>
    [Required]
    public string NetworkName
    {
        get => GivenNetworkName ?? DefaultNetworkName;
        set => GivenNetworkName = ReferenceEquals(value, DefaultNetworkName) ? null : value;
    }

    /// <summary>
    /// Whether the peer may fall back to the global network; false makes the mesh strict. Remembered: what
    /// <see cref="IPeerPigeonMesh.SetAllowGlobalFallback"/> last said. Default true, and false with a <see cref="NetworkKey"/>.
    /// </summary>
    /// <remarks>Reading the default true and assigning it back, as configuration binding does, leaves the option unset.</remarks>
    public bool AllowGlobalFallback
    {
        get
        {
            _wasFallbackDefaultRead = GivenAllowGlobalFallback is null;
            return GivenAllowGlobalFallback ?? NetworkKey is null;
        }
        set
        {
            bool isWriteBack = _wasFallbackDefaultRead && value && NetworkKey is null;
            _wasFallbackDefaultRead = false;
            if (!isWriteBack)
                GivenAllowGlobalFallback = value;
        }
    }

    /// <summary>
    /// A secret that members of the home network share: while away, they recognise each other by it, and nobody else can.
    /// Default null: by the network's name, which can be guessed. Never logged.
    /// </summary>
    public string? NetworkSecret { get; set; }

    /// <summary>
    /// Makes the home network private: the text of a key that <c>pigeon key new</c> made. Whoever has it is a member; nobody else can join,
    /// read, or find out the network's name. The mesh is strict and unlisted then, unless told otherwise. Default null. Never logged.
    /// </summary>
    public string? NetworkKey { get; set; }

    /// <summary>Whether hubs leave the home network out of their lists. Default: when the mesh is strict or has a <see cref="NetworkKey"/>.</summary>
    public bool? Unlisted { get; set; }

    /// <summary>
    /// The hub, <c>ws</c>, <c>wss</c>, <c>http</c> or <c>https</c>. Null: the mesh waits for <see cref="IPeerPigeonMesh.ConnectAsync"/>,
    /// which then goes to the last hub that accepted the peer, if that is remembered.
    /// </summary>
    public Uri? SignalingUrl { get; set; }

    /// <summary>
    /// Other hubs, for when <see cref="SignalingUrl"/> is gone: the next is tried at once. The mesh returns to the first as soon as that is there
    /// again. Peers that are to find each other need the same hubs in the same order.
    /// </summary>
    public IReadOnlyList<Uri> SignalingUrls { get; set; } = [];

    /// <summary>
    /// The token that the hub wants to see. The hubs of <see cref="SignalingUrl"/> and <see cref="SignalingUrls"/> get it and no others; without
    /// these, each hub that the mesh is told to connect to. Default null. Never logged.
    /// </summary>
    public string? HubToken { get; set; }

    /// <summary>The same for tokens that end, as a JWT does: asked before each connection. Default null.</summary>
    public Func<CancellationToken, ValueTask<string?>>? HubTokenProvider { get; set; }

    /// <summary>Whether the mesh connects to <see cref="SignalingUrl"/> when the host starts. Default true.</summary>
    public bool AutoConnect { get; set; } = true;

    /// <summary>A given id, 40 hexadecimal characters, which no key proves. Default null: the id is the hash of the peer's key.</summary>
    public string? PeerId { get; set; }

    /// <summary>
    /// Directory in which the key, the networks and hubs used and the choice about fallback live across starts; one mesh at a time.
    /// Null: a new key, and so a new id, at each start.
    /// </summary>
    public string? StatePath { get; set; }

    /// <summary>Links at most, but for the reserve: 1 to 50, default 3.</summary>
    [Range(1, 50)]
    public int MaxPeers { get; set; } = 3;

    /// <summary>Links below which the mesh looks for more: 0 to <see cref="MaxPeers"/>, default 2.</summary>
    [Range(0, 50)]
    public int MinPeers { get; set; } = 2;

    /// <summary>Refuses options that cannot be used; a host does so when it makes the mesh.</summary>
    /// <exception cref="ValidationException">An option is out of range, or two contradict each other; the message names it.</exception>
    public void Validate()
    {
        Validator.ValidateObject(this, new(this), validateAllProperties: true);
        MeshChoices.Of(this, PeerPreferences.Empty);
        if (MinPeers > MaxPeers)
            throw new ValidationException($"MinPeers ({MinPeers}) must be at most MaxPeers ({MaxPeers})");
        if (PeerId is not null && !Protocol.PeerId.TryParse(PeerId, out _))
            throw new ValidationException($"PeerId: '{PeerId}' must be {Protocol.PeerId.TextLength} hexadecimal characters");
        if (NetworkSecret is { Length: 0 })
            throw new ValidationException("NetworkSecret is empty; leave it out, or give the members of the network a secret that cannot be guessed");
        if (HubToken is not null && HubTokenProvider is not null)
            throw new ValidationException("HubToken and HubTokenProvider exclude one another; leave one of them out");
        if (HubToken is not null && (HubToken.Length == 0 || HubToken.Any(static c => c is <= ' ' or >= '\x7f')))
            throw new ValidationException("HubToken is empty, or has blanks or characters beyond ASCII; give the hub's token as it is");
    }

    /// <summary>Whether the program connects the mesh itself, once it can show what happens.</summary>
    internal bool ProgramConnects { get; set; }

    /// <summary>Every hub that is named, the preferred one first.</summary>
    internal ImmutableArray<Uri> Hubs => [.. (SignalingUrl is null ? SignalingUrls : SignalingUrls.Prepend(SignalingUrl)).Distinct()];

    /// <summary><see cref="Unlisted"/>, or its default for a mesh that starts with or without the fallback.</summary>
    internal bool IsUnlisted(bool allowsFallback) => Unlisted ?? (NetworkKey is not null || !allowsFallback);

    internal string? GivenNetworkName { get; private set; }

    internal bool? GivenAllowGlobalFallback { get; private set; }
}
