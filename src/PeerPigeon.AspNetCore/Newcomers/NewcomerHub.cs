using System.Globalization;
using Akka.Actor;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// A small hub that one member runs, through which newcomers to its network find that member and each other. It starts with the first newcomer, and
/// stops when the member leaves its network.
/// </summary>
internal sealed class NewcomerHub : IHubAdmission
{
    // Newcomers stay connected, so limit the load on the member. A newcomer that has links no longer needs the connection.
    private const int MaxConnections = 256;

    private static readonly HubVerdict NotConnected = HubVerdict.Forbidden("this peer is not connected to a network; try another member");
    private static readonly HubVerdict OwnAddress = HubVerdict.Forbidden(CloseReasons.OwnAddress);
    private static readonly HubVerdict OtherNetwork = HubVerdict.Forbidden("this peer is not in that network; join through one of its members");

    private readonly IPeerPigeonMesh _mesh;
    private readonly ActorSystem _system;
    private readonly NewcomerAccess _access;
    private readonly HubSettings _settings;
    private readonly Lock _changing = new();
    private HubGate? _hub;
    private MemberConnection? _member;
    private Task _memberConnected = Task.CompletedTask;
    private int _starts;

    /// <param name="system">Hosts the hub's actors. Its configuration has the hub's limits.</param>
    /// <param name="access">Authorizes newcomers.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">A setting of the hub is out of bounds; the message names it.</exception>
    public NewcomerHub(IPeerPigeonMesh mesh, ActorSystem system, NewcomerAccess access)
    {
        _mesh = mesh;
        _system = system;
        _access = access;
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
            Limits = settings.Limits with { Connections = Math.Min(settings.Limits.Connections, MaxConnections) },
        };
    }

    /// <summary>The current hub, started on first use.</summary>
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
        HubVerdict verdict = _access.Authorize(http);
        if (!verdict.IsAdmitted)
            return verdict;
        if (visitor.PeerId?.SameBytes(_mesh.PeerId) == true)
            return OwnAddress;      // all peers of a network may have the same list of addresses
        if (!_mesh.GetStatus().IsActive)
            return NotConnected;
        try
        {
            await ConnectMemberAsync().WaitAsync(stop);
            return verdict;
        }
        catch (MeshException)
        {
            return NotConnected;      // it has just left
        }
    }

    /// <inheritdoc />
    /// <remarks>A peer in fallback is admitted to "global", and returns home when it learns of the member.</remarks>
    public ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop) =>
        new(network == _mesh.OriginalNetworkName || network.IsGlobal ? HubVerdict.Admitted : OtherNetwork);

    /// <summary>Stops the hub, which disconnects the newcomers from it. Their peer links stay open.</summary>
    public Task StopAsync()
    {
        HubGate? hub;
        lock (_changing)
        {
            hub = _hub;
            _hub = null;
            _member = null;
        }

        return hub?.StopAsync() ?? Task.CompletedTask;
    }

    // The member connects to the hub when the first newcomer arrives, and all newcomers wait for that.
    private Task ConnectMemberAsync()
    {
        lock (_changing)
        {
            if (_member is null)
            {
                _member = new(Hub, _mesh.PeerId, OnMemberGone);
                _memberConnected = MeshNewcomers.MeetAsync(_mesh, _member);
            }

            return _memberConnected;
        }
    }

    // Without the member, newcomers cannot reach the network through this hub.
    private void OnMemberGone(MemberConnection member)
    {
        lock (_changing)
        {
            if (_member != member)
                return;
        }

        _ = StopAsync();
    }
}
