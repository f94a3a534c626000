using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Rooms;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Who a peer is and which network it joins, as its options and its state directory determine that before the start.</summary>
internal sealed class PeerSetup
{
    private PeerSetup(PeerOptions given, IStateDirectory? state, MeshEnvironment environment)
    {
        Given = given;
        State = state;
        Key = given.PeerId is null ? state?.Key ?? environment.CreateKey() : null;
        Id = Key?.Id ?? PeerId.Parse(given.PeerId!);

        PeerOptions options = state?.ApplyTo(given) ?? given;
        if (state is not null)
            (Managed, options) = ManagedSetup.Open(options, state.Roster, state.Key, environment.GetVerifier(system: null), environment.NewRandom());
        ManagedSetup.CheckRequirement(options, isManaged: Managed is not null);

        if (Managed is null)
            options = EffectiveMeshOptions.WithSavedHub(options, Saved);
        Options = EffectiveMeshOptions.WithDefaultHub(options, environment.DefaultHub);
        Choices = EffectiveMeshOptions.Of(Options, Saved);
        MissingOptions.RequireName(Options, Choices.Network, state?.Preferences);
        if (Managed is not null)
            MissingOptions.RequireManagedOption(Options);
    }

    public PeerId Id { get; }

    /// <summary>Null if the options give the id, which then cannot be proved.</summary>
    public IPeerKey? Key { get; }

    /// <summary>The options before the state directory has added to them.</summary>
    public PeerOptions Given { get; }

    /// <summary>The options, with the additions from a managed network's profile, the saved hub and the default hub.</summary>
    public PeerOptions Options { get; }

    public EffectiveMeshOptions Choices { get; }

    /// <summary>The locked state directory, which the <see cref="MeshHost"/> disposes; null without one.</summary>
    public IStateDirectory? State { get; }

    /// <summary>Null unless the home network is managed.</summary>
    public ManagedNetwork? Managed { get; }

    /// <inheritdoc cref="PeerState.FormerIds" />
    public ImmutableSortedSet<PeerId> FormerIds => State is null ? [] : Saved.FormerIds(Id, State.Key.Id);

    private PeerPreferences Saved => State?.Preferences.Preferences ?? PeerPreferences.Empty;

    // A managed network's directory has its own record of the network.
    private bool MovesPin => Options.NetworkPin != NetworkPin.None && Managed is null && Saved.RoomNetwork != Choices.Network.WireName;

    /// <summary>Validates the options, and locks and reads the state directory.</summary>
    /// <exception cref="ValidationException">An option is invalid, or contradicts the state directory.</exception>
    public static PeerSetup Open(PeerOptions options, MeshEnvironment environment, bool isRoom)
    {
        bool hasRoster = options.StatePath is not null && environment.HasRoster(options.StatePath);
        bool isManaged = hasRoster || !string.IsNullOrWhiteSpace(options.Invitation);
        if (!isManaged)
            options = RoomOptions.WithNetwork(options);
        OptionRules.Validate(options);

        // Before the directory is opened, which would create a key where a volume has failed to mount. An interrupted restore may bring the roster.
        bool isRestoring = options.StatePath is not null && environment.HasPendingRestore(options.StatePath);
        ManagedSetup.CheckRequirement(options, isManaged || isRestoring);
        MissingOptions.RequireAssignedSecrets(options, isManaged || isRestoring);

        IStateDirectory? state = environment.OpenState(options, isRoom);
        try
        {
            PeerSetup peer = new(options, state, environment);
            peer.RequirePinnedNetwork();
            MissingOptions.RequireProtection(peer.Options, peer.Saved);
            peer.PinNetwork();
            peer.SaveId();
            return peer;
        }
        catch
        {
            state?.Dispose();
            throw;
        }
    }

    /// <summary>The status of the mesh before it has started.</summary>
    /// <param name="hub">The URL of its hub, without a token.</param>
    public MeshStatus CreateStatus(Uri? hub) => new()
    {
        PeerId = Id,
        Name = Options.Name,
        NodeType = Options.NodeType ?? NodeType.Member,
        Tags = Options.Tags,
        NetworkName = Choices.Network,
        OriginalNetworkName = Choices.Network,
        AllowGlobalFallback = Choices.AllowGlobalFallback,
        SignalingUrl = hub,
        MinPeers = Options.MinPeersOrDefault,
        MaxPeers = Options.MaxPeersOrDefault,
        AutoConnect = Options.AutoConnectOrDefault,
        EncryptsDirectMessages = Key is not null,
        Hub = new(Connected: false, hub, HomeCount: null),
    };

    private void RequirePinnedNetwork()
    {
        if (MovesPin && Options.NetworkPin == NetworkPin.Keep && Saved.RoomNetwork is not null)
            throw new OtherNetworkException();
    }

    private void PinNetwork()
    {
        if (MovesPin)
            State?.Preferences.Save(Saved.WithId(Id) with { RoomNetwork = Choices.Network.WireName });
    }

    // The id is saved before any other peer learns it.
    private void SaveId()
    {
        bool isSaved = Saved.Ids is [var last, ..] && last == Id;
        if (!isSaved)
            State?.Preferences.Save(Saved.WithId(Id));
    }
}
