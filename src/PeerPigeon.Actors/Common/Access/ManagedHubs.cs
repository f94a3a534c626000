using System.Collections.Immutable;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>The hubs of a member of a managed network: those that an admin has signed, its own, and a reserve of the last ones that worked.</summary>
/// <remarks>Any thread may read it, and one actor changes it.</remarks>
/// <param name="network">Has the roster, and the hubs of the invitation or the options.</param>
/// <param name="store">Keeps the member's own hubs and its reserve.</param>
internal sealed class ManagedHubs(ManagedNetwork network, IRosterStore store)
{
    private const int MaxReserve = 4, MaxOwn = 8;

    private readonly Lock _saving = new();
    private ImmutableArray<Uri> _own = network.Profile.Hubs;

    /// <summary>Hubs for this run only, which follow the member's own.</summary>
    public ImmutableArray<Uri> Additional { get; set; } = [];

    /// <summary>Whether the options have a token or its provider.</summary>
    public bool HasTokenOption { get; set; }

    /// <summary>The hubs that this peer has joined, the latest first.</summary>
    public ImmutableArray<Uri> Reserve { get; set; } = [];

    /// <summary>All of them, in order of preference. Their URLs may contain tokens.</summary>
    public ImmutableArray<Uri> All => [.. Signed.Concat(_own).Concat(Additional).Concat(Reserve).DistinctBy(HubAddress.WithoutToken)];

    /// <summary>The hubs for an invitation. They include former hubs, where a new server meets the members that have missed a move.</summary>
    /// <remarks>A newcomer sends its token to all of them, so a hub that gets none from this peer is left out until it has worked.</remarks>
    public IEnumerable<Uri> ForNewcomers => network.Roster.Hubs.IsEmpty
        ? _own.Concat(Additional).DistinctBy(HubAddress.WithoutToken)
        : Signed.Where(hub => !WithholdsToken(hub) || Reserve.Contains(hub)).Concat(Reserve).Concat(_own)
            .DistinctBy(HubAddress.WithoutToken).Take(network.Roster.Hubs.Length + MaxReserve);

    private bool HasToken => HasTokenOption || _own.Any(LanSettings.HasToken);

    private IEnumerable<Uri> Signed => network.Roster.Hubs.Select(WithUrlToken);

    /// <summary>Whether a hub gets the token of the options. A peer without any hub gives it to the one that its application names.</summary>
    public bool MayReceiveToken(Uri hub)
    {
        ImmutableArray<Uri> known = All;
        return known.IsEmpty || (known.Any(one => HubAddress.IsSameOrigin(one, hub)) && !IsDowngrade(hub));
    }

    /// <summary>Whether this peer has a token, and keeps it from a hub for lack of TLS.</summary>
    public bool WithholdsToken(Uri hub) => IsDowngrade(hub) && !LanSettings.HasToken(hub) && HasToken;

    /// <summary>Gives a signed hub the token of the hubs that it replaces, unless that would take the token out of TLS.</summary>
    public static Uri InheritToken(Uri hub, IEnumerable<Uri> own)
    {
        string? token = own.Where(one => HubAddress.IsSecure(hub) || !HubAddress.IsSecure(one))
            .Select(HubAddress.TokenOf).FirstOrDefault(found => found is not null);
        return token is null ? hub : HubAddress.WithToken(hub, token);
    }

    /// <summary>Remembers a hub that has accepted this peer. One that the application has chosen comes first at the next start.</summary>
    /// <exception cref="IOException">The disk refuses it. The hub is used for the rest of this run all the same.</exception>
    public void OnJoined(Uri hub)
    {
        bool isChosen = !All.Any(IsSame);
        if (!isChosen && (Reserve.Any(IsSame) || Additional.Any(IsSame)))
            return;
        _own = isChosen ? [hub, .. _own.Take(MaxOwn - 1)] : _own;
        Reserve = [hub, .. Reserve.Take(MaxReserve - 1)];
        SaveProfile();

        bool IsSame(Uri other) => HubAddress.WithoutToken(other) == HubAddress.WithoutToken(hub);
    }

    /// <summary>Writes <c>network.json</c> with the present hubs and invitation. Any thread may call it.</summary>
    /// <exception cref="IOException">The disk refuses it.</exception>
    public void SaveProfile()
    {
        lock (_saving)
            store.WriteProfile(new SavedProfile(network.Profile with { Hubs = _own }, network.Admission.Invitation) { Reserve = Reserve }.ToJson());
    }

    private Uri WithUrlToken(Uri signed)
    {
        if (LanSettings.HasToken(signed))
            return signed;
        if (_own.Concat(Additional).FirstOrDefault(own => HubAddress.WithoutToken(own) == signed) is { } same)
            return same;
        return IsDowngrade(signed) ? signed : InheritToken(signed, _own);
    }

    // A plain address that this peer has only learned, although it uses TLS elsewhere. One that its operator has named is a deliberate choice.
    private bool IsDowngrade(Uri hub)
    {
        Uri[] named = [.. network.Profile.Hubs, .. Additional];
        bool usesTls = named.Concat(Reserve).Any(HubAddress.IsSecure);
        return usesTls && !HubAddress.IsSecure(hub) && !named.Any(one => HubAddress.IsSameOrigin(one, hub));
    }
}
