using PeerPigeon.Actors.Durable;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Creates the messaging components of one network, and passes each input to the one that handles it.</summary>
internal sealed class NetworkMessaging
{
    private static readonly TimeSpan LingerTime = TimeSpan.FromSeconds(10);

    private readonly NetworkContext _network;
    private readonly MeshView _view;
    private readonly ServiceDirectory _directory;
    private readonly LocalEndpoints _endpoints;
    private readonly TopicPublisher _publisher;
    private readonly OutgoingRequests _requests;
    private readonly MemberLookups _lookups;
    private readonly ProfileConfirmations _confirmations;
    private readonly TunnelOpener _tunnels;
    private Roster? _roster;

    public NetworkMessaging(NetworkContext network, MeshView view)
    {
        _network = network;
        _view = view;
        _directory = new(network, view.Overlay);
        _endpoints = new(network, view.Messaging, _directory);
        Queues = new(network, _directory, view.Queue);
        _publisher = new(network, _directory, _endpoints);
        _requests = new(network, _directory);
        _lookups = new(network, _directory);
        _confirmations = new(network, _directory);
        _tunnels = new(network, _directory, view.Endpoints.OutgoingTunnels);
        network.ProfileReceived += _directory.Introduce;
        network.Sessions.Acceptor = _endpoints;
        network.Sessions.Register<SessionMessage.QueueData>(Queues.Accept);
        _directory.ProfileChanged += _publisher.Replay;
        _directory.Changed += Review;
        _directory.Changed += _endpoints.ReviewPublishers;
        network.Tick += OnTick;
    }

    public NetworkName Name => _network.Name;

    public SessionTable Sessions => _network.Sessions;

    public QueueSessions Queues { get; }

    public bool IsFlushed => _publisher.IsFlushed && !AwaitsMembers && AreQueuesFlushed;

    /// <summary>Whether publications or documents wait for members that are returning, or that this peer is still linking with.</summary>
    public bool AwaitsMembers
    {
        get
        {
            bool hasDataForThem = _publisher.HasUndelivered || (LosesDocuments && _directory.MayLackMembers);
            if (!hasDataForThem || _network.IsFallback)
                return false;
            if (_directory.Expected.AreReturning)
                return true;

            bool canReachMembers = !_view.Overlay.IsHubLost || _view.Overlay.ExpectsLanPeers || _network.Links.Count > 0;
            return _directory.IsPending && canReachMembers;
        }
    }

    /// <inheritdoc cref="GroupQueue.IsPassingOn" />
    public bool IsPassingOn => _publisher.IsPassingOn;

    /// <inheritdoc cref="ISessionServer.HasWork" />
    public bool HasWork => Sessions.Servers.Any(session => session.Server.HasWork);

    public bool AreQueuesFlushed
    {
        get
        {
            bool areDurablePacketsSent = Queues.IsFlushed || !Sessions.HasQueueToFlush;
            bool areMessagesFlushed = _directory.Members.All(member => member.IsFlushed) && areDurablePacketsSent && Sessions.IsFlushed;
            return areMessagesFlushed && (!LosesDocuments || _directory.Facts.IsEmpty);
        }
    }

    private bool LosesDocuments => _view.Endpoints.IsStopping && _view.Documents.Snapshot.OnlyInMemory > 0 && !_network.IsFallback;

    /// <summary>Changes while replies, or publications that are not only for monitors, are being acknowledged.</summary>
    /// <remarks>Durable sessions are excluded, or a steady sender would prolong the stop. Senders retry unacknowledged messages.</remarks>
    public long FlushProgress => Sessions.Servers.Where(session => !session.HasOwnProtocol).Sum(session => session.FlushProgress)
        + _directory.Members.Where(member => !member.HasOnlyMonitorBacklog).Sum(member => member.Session?.Acknowledged ?? 0);

    /// <summary>Whether a stream that the application has closed waits for a reader that may only have paused.</summary>
    public bool HasLingeringStreams => _directory.Members.Select(member => member.Session).Concat<Session?>(Sessions.Servers)
        .SelectMany(session => session?.Tunnels.All ?? []).Any(tunnel => tunnel.IsLingering && _network.Now - tunnel.ActiveAt < LingerTime);

    /// <summary>Loads the current state, after the messaging actor or the network's members actor has started.</summary>
    public void Start()
    {
        OnLinks(_view.Overlay.LinksOf(Name));
        OnMembers(_view.Overlay.MembersOf(Name) ?? new([], Estimate: 1) { Directory = DirectoryState.Pending });
        _directory.RepeatNeeds();
        _endpoints.Refresh(mustAnnounce: true);
    }

    public void OnEndpointsChanged() => _endpoints.Refresh(mustAnnounce: false);

    public void OnMembers(MembersProtocol.MembersChanged changed)
    {
        Sessions.OnMembers(changed);
        _directory.Update(changed);
    }

    public void OnCounted(MembersProtocol.Expect expected)
    {
        _directory.Expected.OnCounted(expected);
        Review();
    }

    public void OnLinks(LinkTable links)
    {
        if (links.Count > _network.Links.Count)
            _directory.OnLinkOpened();
        Sessions.OnLinks(links);
        _endpoints.ReviewPublishers();
        if (_network.IsStranded)
            Review();
    }

    public void OnLinks(OnDemandProtocol.LinksChanged links)
    {
        Sessions.OnLinks(links);
        _endpoints.ReviewPublishers();
    }

    public void OnCall(INetworkCall call)
    {
        switch (call)
        {
            case Publication m: _publisher.Publish(m); break;
            case OutgoingCall m: _requests.Start(m); break;
            case MessagingProtocol.Lookup m: _lookups.Start(m); break;
            case ConfirmProfile m: _confirmations.Start(m); break;
            case OpenTunnel m: _tunnels.Open(m); break;
        }
    }

    public void OnRosterChanged()
    {
        if (Sessions.Transport.Managed is not { Roster: var roster } managed)
            return;

        // A peer learns of its own removal without a new roster.
        if (roster != _roster || managed.Admission.Error is not null)
            Sessions.OnRosterChanged(roster);
        if (roster == _roster)
            return;
        _roster = roster;
        _directory.OnRosterChanged(roster);
        _network.Journal.Groups.ReviewDenied((group, topic) => _directory.MembersOfGroup(group, topic).Length > 0);
    }

    public void PassOn(UnreadMessage.PassOn command)
    {
        OnEndpointsChanged();       // the command may have overtaken that notification
        _publisher.PassOn(command.Message, command.Pattern);
    }

    public void Cancel(OutgoingCall call) => _requests.Cancel(call);

    /// <summary>The last step before this peer leaves: it accepts no more sessions, and closes its tunnels behind their messages.</summary>
    public void BeginFlush()
    {
        _network.IsLeaving = true;
        _endpoints.OnLeaving();
        _endpoints.ReviewOrphans();
        _publisher.Review();
        foreach (MemberQueue member in _directory.Members)
            member.SendProofs();
        Sessions.FinishTunnels();
    }

    public void Review()
    {
        _requests.Review();
        _lookups.Review();
        _publisher.Review();
        _endpoints.ReviewOrphans();
        _confirmations.Review();
        _tunnels.Review();
    }

    public void OnPacket(SessionPacketReceived received)
    {
        OnEndpointsChanged();       // the packet may have overtaken that notification
        Sessions.OnPacket(received);
    }

    public void Stop()
    {
        _network.Stop();
        _requests.FailAll();
        _lookups.FailAll();
        _confirmations.Stop();
        _publisher.NoteOutages();
        _directory.Stop();
        _publisher.Stop();
        Sessions.CloseAll();
    }

    private void OnTick()
    {
        _directory.OnTick();
        Review();
    }
}
