using System.Globalization;
using Akka.Actor;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// A small hub beside one member, where newcomers of its network find that member and each other. It begins with the first of them, and ends when
/// the member leaves its network.
/// </summary>
internal sealed class NewcomerHub : IHubAdmission
{
    // Newcomers stay connected, and the member has other things to do. Whoever has links needs the connection no more.
    private const int MostConnections = 256;

    private static readonly HubVerdict NotThere = HubVerdict.Forbidden("this peer is in no network at the moment; ask another member");
    private static readonly HubVerdict Itself = HubVerdict.Forbidden(CloseReasons.OwnAddress);
    private static readonly HubVerdict Elsewhere = HubVerdict.Forbidden("this peer is not in that network; ask one of its members");

    private readonly IPeerPigeonMesh _mesh;
    private readonly ActorSystem _system;
    private readonly NewcomerAccess _access;
    private readonly HubSettings _settings;
    private readonly Lock _changing = new();
    private HubGate? _hub;
    private MemberLine? _member;
    private Task _meeting = Task.CompletedTask;
    private int _starts;

    /// <param name="mesh">The member.</param>
    /// <param name="system">Where the hub's actors live; its configuration has the hub's limits.</param>
    /// <param name="access">Who may come.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">A setting of the hub is out of bounds; the message names it.</exception>
    public NewcomerHub(IPeerPigeonMesh mesh, ActorSystem system, NewcomerAccess access)
    {
        (_mesh, _system, _access) = (mesh, system, access);
        HubSettings settings = HubSettings.From(system.Settings.Config);
        _settings = settings with
        {
            Name = "pigeon-member",
            Secret = "",
            ForeignHubs = [],
            IsForNewcomers = true,
            Stun = null,
            Relay = null,
            IceServers = null,
            Limits = settings.Limits with { Connections = Math.Min(settings.Limits.Connections, MostConnections) },
        };
    }

    /// <summary>The hub of this moment.</summary>
    public HubGate Hub
    {
        get
        {
            lock (_changing)
                return _hub ??= HubGate.Start(
                    _system, _settings, new SecureRandom(), string.Create(CultureInfo.InvariantCulture, $"newcomers-{_mesh.PeerId}-{++_starts}"));
        }
    }

    /// <inheritdoc />
    public async ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop)
    {
        HubVerdict verdict = _access.Judge(http);
        if (!verdict.IsAdmitted)
            return verdict;
        if (visitor.PeerId?.SameBytes(_mesh.PeerId) == true)
            return Itself;      // all peers of a network may have the same list of addresses
        if (!_mesh.GetStatus().IsActive)
            return NotThere;
        try
        {
            await MeetAsync().WaitAsync(stop);
            return verdict;
        }
        catch (MeshException)
        {
            return NotThere;      // it has just left
        }
    }

    /// <inheritdoc />
    /// <remarks>Whoever is away in "global" is let in there, and comes home when it hears of the member.</remarks>
    public ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop) =>
        new(network == _mesh.OriginalNetworkName || network.IsGlobal ? HubVerdict.Admitted : Elsewhere);

    /// <summary>Sends the newcomers away. Their links stay.</summary>
    public Task StopAsync()
    {
        HubGate? hub;
        lock (_changing)
            (hub, _hub, _member) = (_hub, null, null);
        return hub?.StopAsync() ?? Task.CompletedTask;
    }

    // The member comes with the first newcomer, and all wait for it.
    private Task MeetAsync()
    {
        lock (_changing)
        {
            if (_member is null)
            {
                _member = new(Hub, _mesh.PeerId, OnMemberGone);
                _meeting = MeshNewcomers.MeetAsync(_mesh, _member);
            }

            return _meeting;
        }
    }

    // Without the member nobody finds the network here.
    private void OnMemberGone(MemberLine member)
    {
        lock (_changing)
        {
            if (_member != member)
                return;
        }

        _ = StopAsync();
    }
}
