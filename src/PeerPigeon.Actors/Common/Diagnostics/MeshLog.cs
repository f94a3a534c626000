using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using LogLevel = Akka.Event.LogLevel;

namespace PeerPigeon.Actors;

/// <summary>All events that meshes and bridges log at level information or above. Event ids are never reused.</summary>
internal static class MeshLog
{
    /// <summary>A handler of the application threw; the mesh keeps running.</summary>
    /// <remarks>Fix the handler; the event includes its exception.</remarks>
    public static readonly LogLine HandlerThrew = new(
        new EventId(1001, nameof(HandlerThrew)), LogLevel.ErrorLevel, "An event handler of the application threw");

    /// <summary>The state directory was damaged or modified.</summary>
    /// <remarks>Inspect the file that the message names.</remarks>
    public static readonly LogLine StateDamaged = new(new EventId(1002, nameof(StateDamaged)), LogLevel.WarningLevel, "{Problem}");

    /// <summary>On Windows, ordinary users can read the state directory, and so the recent data in the databases' logs.</summary>
    /// <remarks>Disable inheritance on the directory, and remove the groups Users, Authenticated Users and Everyone from it.</remarks>
    public static readonly LogLine StateExposed = new(
        new EventId(1021, nameof(StateExposed)), LogLevel.WarningLevel,
        "Ordinary users can read recent data in the state directory '{Directory}'; limit it to this account, SYSTEM and Administrators");

    /// <summary>The state directory is inside a project, and this program was built without the package's targets, which exclude it.</summary>
    /// <remarks>Move the directory while the peer is stopped. With a project reference, you can instead import the targets.</remarks>
    public static readonly LogLine StateInProject = new(
        new EventId(1023, nameof(StateInProject)), LogLevel.WarningLevel,
        "The state directory '{Directory}' is inside the project '{Project}', so building or publishing can copy this peer's private key; "
        + "move it outside the project and update StatePath or --state, unless the project has PeerPigeon.Actors.targets, as it does "
        + "with a package reference (docs/operate/state.md)");

    /// <summary>The state directory is in a git working tree, and its own .gitignore does not cover the state files.</summary>
    /// <remarks>Give the peer a directory of its own, or add the lines to that file.</remarks>
    public static readonly LogLine StateInRepository = new(
        new EventId(1024, nameof(StateInRepository)), LogLevel.WarningLevel,
        "A commit can include the private keys in the state directory '{Directory}'; move the state to a directory of its own, "
        + "or add these patterns to the .gitignore there, one on each line: {Patterns}");

    /// <summary>With ShareStatePath, this replica has taken the first free state directory.</summary>
    public static readonly LogLine StateDirectoryTaken = new(
        new EventId(1030, nameof(StateDirectoryTaken)), LogLevel.InfoLevel, "This replica uses the state directory '{Directory}'");

    /// <summary>With ShareStatePath, a state directory that no replica uses has durable messages that draining does not deliver.</summary>
    /// <remarks>The message names the remedy.</remarks>
    public static readonly LogLine MessagesStranded = new(
        new EventId(1031, nameof(MessagesStranded)), LogLevel.WarningLevel, "Durable messages may be stranded: {Problem}");

    /// <summary>With ShareStatePath, this replica delivers the durable messages of a directory that was unused for 30 seconds.</summary>
    public static readonly LogLine StateDirectoryDrained = new(
        new EventId(1039, nameof(StateDirectoryDrained)), LogLevel.InfoLevel, "This replica drains the unused state directory '{Directory}'");

    /// <summary>A room has closed.</summary>
    /// <remarks>None.</remarks>
    public static readonly LogLine RoomClosed = new(new EventId(1026, nameof(RoomClosed)), LogLevel.InfoLevel, "Closed");

    /// <summary>A room has closed without finishing its handlers or sending its messages.</summary>
    /// <remarks>Shorten its handlers, or raise <c>HostOptions.ShutdownTimeout</c>.</remarks>
    public static readonly LogLine RoomCloseTimedOut = new(
        new EventId(1027, nameof(RoomCloseTimedOut)), LogLevel.WarningLevel,
        "Closed after {Timeout} (HostOptions.ShutdownTimeout); handlers or queued messages may be unfinished");

    /// <summary>The application's list of rooms cannot be read.</summary>
    /// <remarks>Repair the source. It is read again by itself.</remarks>
    public static readonly LogLine RoomSourceFailed = new(
        new EventId(1040, nameof(RoomSourceFailed)), LogLevel.WarningLevel, "The list of rooms cannot be read, so no room opens or closes: {Reason}");

    /// <summary>The list of rooms has been read after a failure.</summary>
    /// <remarks>None.</remarks>
    public static readonly LogLine RoomSourceRecovered = new(
        new EventId(1041, nameof(RoomSourceRecovered)), LogLevel.InfoLevel, "The list of rooms can be read again");

    /// <summary>A listed room has failed to open. It is tried again, and logged again if the reason changes.</summary>
    /// <remarks>Follow the advice in the message.</remarks>
    public static readonly LogLine RoomNotOpened = new(new EventId(1042, nameof(RoomNotOpened)), LogLevel.ErrorLevel, "Not open: {Problem}");

    /// <summary>A listed room has opened after a failure.</summary>
    /// <remarks>None.</remarks>
    public static readonly LogLine RoomRecovered = new(new EventId(1043, nameof(RoomRecovered)), LogLevel.InfoLevel, "Opened after a failure");

    /// <summary>The listed key of a room is invalid, or selects another network. The room keeps its network and key.</summary>
    /// <remarks>Correct the list, or move the room with <c>MeshRegistry.ReopenAsync</c>.</remarks>
    public static readonly LogLine RoomOptionsRefused = new(
        new EventId(1044, nameof(RoomOptionsRefused)), LogLevel.WarningLevel, "The room keeps its network and key: {Problem}");

    /// <summary>An open room has taken a rotated key from the list.</summary>
    /// <remarks>None.</remarks>
    public static readonly LogLine RoomKeyRotated = new(
        new EventId(1045, nameof(RoomKeyRotated)), LogLevel.InfoLevel, "Using the rotated network key");

    /// <summary>The readiness check has begun to pass, although some of the initial rooms have not opened or caught up.</summary>
    /// <remarks>
    /// Keep the former replica running until they have. If they only needed more time, raise <c>MeshRoomsOptions.ReadyTimeout</c>.
    /// </remarks>
    public static readonly LogLine RoomsNotReady = new(
        new EventId(1046, nameof(RoomsNotReady)), LogLevel.WarningLevel,
        "This host reports itself ready, although {Count} rooms have not opened or caught up in time: {Rooms}");

    /// <summary>Another program had the record file open at the start. The peer opens it as soon as it is free.</summary>
    /// <remarks>Exclude the state directory from file backups and virus scans, and use <c>pigeon backup</c>.</remarks>
    public static readonly LogLine RecordsInUse = new(
        new EventId(1022, nameof(RecordsInUse)), LogLevel.WarningLevel, "Records are unavailable for now: {Problem}");

    /// <summary>The state directory cannot be written.</summary>
    /// <remarks>Free disk space, or grant write access to the directory.</remarks>
    public static readonly LogLine PreferencesNotWritten = new(
        new EventId(1003, nameof(PreferencesNotWritten)), LogLevel.WarningLevel,
        "The state directory '{Directory}' cannot be written: {Error}; free space there, or check its permissions");

    /// <summary>The record file or the document file was damaged, and data may be lost; repeated at each start until it is cleared.</summary>
    /// <remarks>Check the disk, send again what is missing, and run <c>pigeon store clear-losses</c>.</remarks>
    public static readonly LogLine RecordsDamaged = new(new EventId(1004, nameof(RecordsDamaged)), LogLevel.WarningLevel, "{Problem}");

    /// <summary>The application's handler queue is full, so events are dropped.</summary>
    /// <remarks>Move slow work out of event handlers.</remarks>
    public static readonly LogLine EventsLeftOut = new(
        new EventId(1005, nameof(EventsLeftOut)),
        LogLevel.WarningLevel,
        "{Waiting} events (events.waiting) are waiting for an application handler to return; further events are dropped, "
        + "except for messages. Avoid blocking in handlers");

    /// <summary>An action scheduled with the actor system threw.</summary>
    /// <remarks>Fix the action; the event includes its exception.</remarks>
    public static readonly LogLine ScheduledActionThrew = new(
        new EventId(1006, nameof(ScheduledActionThrew)), LogLevel.ErrorLevel, "An action that was scheduled with the actor system threw");

    /// <summary>The WebRTC stack reported a problem, such as a failing STUN or TURN server, or a fixed port that another mesh has.</summary>
    /// <remarks>Check the server or port that the message names.</remarks>
    public static readonly LogLine WebRtcTrouble = new(new EventId(1101, nameof(WebRtcTrouble)), LogLevel.WarningLevel, "WebRTC: {Trouble}");

    /// <summary>The fallback state changed, for example to thin, fallback or returning.</summary>
    public static readonly LogLine FallbackChanged = new(
        new EventId(1201, nameof(FallbackChanged)), LogLevel.InfoLevel, "Network '{Home}': {Before} -> {After}, other peers at home: {Peers}{Known}");

    /// <summary>The peer connected or reconnected to a hub.</summary>
    public static readonly LogLine HubJoined = new(
        new EventId(1601, nameof(HubJoined)), LogLevel.InfoLevel, "Hub {Hub} joined as {Peer} in network '{Network}'");

    /// <summary>A hub is unreachable or its connection ended; logged once until it reconnects.</summary>
    /// <remarks>Check the hub. Existing links stay open.</remarks>
    public static readonly LogLine HubLost = new(
        new EventId(1602, nameof(HubLost)), LogLevel.InfoLevel, "No hub at {Hub}: {Reason}; retrying, and existing links stay open");

    /// <summary>Another process uses this peer's id.</summary>
    /// <remarks>Give each process its own state directory, not a copy.</remarks>
    public static readonly LogLine IdInUse = new(
        new EventId(1603, nameof(IdInUse)),
        LogLevel.WarningLevel,
        "Another process uses peer id {Peer}, and hub {Hub} accepts only one of them; a copied state directory holds the same key: "
        + "give each process its own directory or id");

    /// <summary>LAN discovery is impaired, for example by a firewall. Each cause is logged once.</summary>
    /// <remarks>Follow the remedy in the message.</remarks>
    public static readonly LogLine LanTrouble = new(new EventId(1610, nameof(LanTrouble)), LogLevel.WarningLevel, "LAN discovery: {Trouble}");

    /// <summary>Members know this peer's id by a key that this process does not have.</summary>
    /// <remarks>Use the state directory that holds the key, or another id.</remarks>
    public static readonly LogLine KeyMissed = new(
        new EventId(1302, nameof(KeyMissed)),
        LogLevel.WarningLevel,
        "Members know peer id {Peer} by its key and ignore its unsigned messages; start it with the state directory that has the key, "
        + "or under another id");

    /// <summary>A state directory that an earlier version created in the current directory is still in use.</summary>
    /// <remarks>Make StatePath absolute, or move the directory while the peer is stopped.</remarks>
    public static readonly LogLine StateKeptInPlace = new(
        new EventId(1020, nameof(StateKeptInPlace)), LogLevel.WarningLevel,
        "Using the existing state directory '{Used}', which depends on the current directory; move it to '{Intended}', or make StatePath absolute");

    /// <summary>A network name is easily confused with a different one.</summary>
    /// <remarks>Check that all peers spell the name identically.</remarks>
    public static readonly LogLine NameMistakable = new(
        new EventId(1203, nameof(NameMistakable)), LogLevel.WarningLevel,
        "Network name '{Network}' {Pitfall}; peers that spell it differently join a different network");

    /// <summary>Members of a private network use keys that this peer does not have, or the other way round.</summary>
    /// <remarks>Give every member the same key file.</remarks>
    public static readonly LogLine KeyOutdated = new(
        new EventId(1204, nameof(KeyOutdated)), LogLevel.WarningLevel,
        "Data in the private network '{Network}' was encrypted with a key that this peer does not have; give every member the same key file");

    /// <summary>A peer or hub runs a release before 0.7.0, with which this one shares no network.</summary>
    /// <remarks>Upgrade it.</remarks>
    public static readonly LogLine VersionOutdated = new(
        new EventId(1205, nameof(VersionOutdated)), LogLevel.WarningLevel, "The {Refusal}; upgrade it to 0.7.0 or later");

    /// <summary>A neighbour misbehaved too often.</summary>
    /// <remarks>No action is needed: the ban expires.</remarks>
    public static readonly LogLine PeerRefused = new(
        new EventId(1301, nameof(PeerRefused)), LogLevel.InfoLevel, "Link to {Peer} in {Network} closed, and the peer banned: {Kind}");

    /// <summary>A bridge has no valid grant.</summary>
    /// <remarks>Restart the bridge with new grants.</remarks>
    public static readonly LogLine BridgeNotGranted = new(
        new EventId(1401, nameof(BridgeNotGranted)), LogLevel.WarningLevel,
        "The bridge between {A} and {B} lacks a grant, or one has expired; forwarding stops until it is restarted with new grants");

    /// <summary>A bridge drops messages that it is meant to carry; logged once a minute.</summary>
    /// <remarks>Raise bridge.messages-per-second, bridge.burst or bridge.pending, or check the links of the destination network.</remarks>
    public static readonly LogLine BridgeDrops = new(
        new EventId(1402, nameof(BridgeDrops)), LogLevel.WarningLevel, "The bridge between {A} and {B} is dropping messages: {Reason}");

    /// <summary>Commits of records fail, for example because the disk is full; logged once a minute.</summary>
    /// <remarks>Check the disk and its free space.</remarks>
    public static readonly LogLine RecordsNotDurable = new(
        new EventId(1501, nameof(RecordsNotDurable)), LogLevel.WarningLevel,
        "Records of '{Network}' are not durable, {Count} commits failed: {Error}");

    /// <summary>A shard of records failed repeatedly.</summary>
    /// <remarks>No action is needed: other members hold the records, and the shard restarts on demand.</remarks>
    public static readonly LogLine ShardLost = new(
        new EventId(1502, nameof(ShardLost)), LogLevel.ErrorLevel,
        "Shard {Slice} of '{Network}' keeps failing; other members hold its records, and it restarts when next needed");

    /// <summary>A record subscription callback threw.</summary>
    /// <remarks>Fix the subscriber; the event includes its exception.</remarks>
    public static readonly LogLine SubscriberThrew = new(
        new EventId(1503, nameof(SubscriberThrew)), LogLevel.ErrorLevel, "A subscriber of the application threw");

    /// <summary>The documents cannot be read or written.</summary>
    /// <remarks>Check the free space and permissions of the state directory.</remarks>
    public static readonly LogLine DocumentsUnusable = new(
        new EventId(1504, nameof(DocumentsUnusable)), LogLevel.WarningLevel, "The documents cannot be used: {Error}");

    /// <summary>Documents of other members are rejected because the store is full; logged once an hour.</summary>
    /// <remarks>Delete documents, or raise <c>storage.documents</c> and <c>storage.bytes</c> on every member.</remarks>
    public static readonly LogLine DocumentsFull = new(
        new EventId(1505, nameof(DocumentsFull)), LogLevel.WarningLevel,
        "Documents of other members are missing here, because the store is full (storage.documents, storage.bytes): delete some, "
        + "or raise the limit at every member");

    /// <summary>This peer was away for longer than the others remember deletions (<c>storage.deletions-kept</c>).</summary>
    /// <remarks>No action is needed. Its own unsent writes are kept.</remarks>
    public static readonly LogLine DocumentsOutdated = new(
        new EventId(1509, nameof(DocumentsOutdated)), LogLevel.WarningLevel,
        "This peer was away for longer than deletions are remembered; {Count} shared entries are discarded, and fetched again if they still exist");

    /// <summary>Documents that an earlier version stored no longer match their signatures.</summary>
    /// <remarks>Check the disk.</remarks>
    public static readonly LogLine DocumentsDamaged = new(
        new EventId(1506, nameof(DocumentsDamaged)), LogLevel.WarningLevel,
        "Stored documents are damaged ({Count}); they are dropped, and fetched again from other members");

    /// <summary>A member's clock differs from this peer's by more than two minutes; logged once an hour for each member.</summary>
    /// <remarks>Synchronize the clocks.</remarks>
    public static readonly LogLine ClockDiffers = new(
        new EventId(1508, nameof(ClockDiffers)), LogLevel.WarningLevel,
        "The clock of member {Peer} is {Seconds} s {Direction} this peer's; synchronize the clocks, "
        + "because they order concurrent writes and expire documents");

    /// <summary>A stored bucket is no longer among this peer's buckets.</summary>
    /// <remarks>Connect the peer to a keeper with a state directory, list the bucket again, or run <c>pigeon store prune --dropped</c>.</remarks>
    public static readonly LogLine BucketHandedOver = new(
        new EventId(1520, nameof(BucketHandedOver)), LogLevel.WarningLevel,
        "Bucket '{Bucket}' is no longer kept (storage.buckets), but stays on the disk until another member has stored its entries");

    /// <summary>A stored bucket that is no longer among this peer's buckets was erased.</summary>
    public static readonly LogLine BucketErased = new(
        new EventId(1521, nameof(BucketErased)), LogLevel.InfoLevel,
        "Bucket '{Bucket}' is no longer kept (storage.buckets); erased its entries ({Count})");

    /// <summary>A peer that keeps all buckets ignores further ones; logged once an hour.</summary>
    /// <remarks>Raise <c>storage.max-buckets</c>, or list the buckets that the peer needs.</remarks>
    public static readonly LogLine TooManyBuckets = new(
        new EventId(1522, nameof(TooManyBuckets)), LogLevel.WarningLevel,
        "Buckets of other members are missing here, because this peer has {Count} (storage.max-buckets); raise the limit, "
        + "or list the buckets to keep");

    /// <summary>Stored entries need a network key that this peer lacks; logged after the start and every six hours.</summary>
    /// <remarks>Check the peer's key file. If the key was dropped on purpose, run <c>pigeon store prune --unreadable</c>.</remarks>
    public static readonly LogLine DocumentsUnreadable = new(
        new EventId(1523, nameof(DocumentsUnreadable)), LogLevel.WarningLevel,
        "Entries ({Count}) in bucket '{Bucket}' are skipped, because this peer lacks their network key; check its key file, or prune them");

    /// <summary>A peer without a state directory stops, and no member has confirmed some of its changes.</summary>
    /// <remarks>Give it a state directory, or call <c>WaitForCopiesAsync</c> before it stops.</remarks>
    public static readonly LogLine DocumentsNotShared = new(
        new EventId(1524, nameof(DocumentsNotShared)), LogLevel.WarningLevel,
        "Changes to documents ({Count}) may be lost, because this peer stops without a state directory and no member has confirmed them");

    /// <summary>A peer without a state directory stops, and no other member is known to have some of a bucket's documents.</summary>
    /// <remarks>Set <c>StatePath</c>, or stop the peer only after another member that keeps the bucket is ready.</remarks>
    public static readonly LogLine LastCopiesLost = new(
        new EventId(1531, nameof(LastCopiesLost)), LogLevel.WarningLevel,
        "This peer stops with the only known copy of documents ({Count}) in bucket '{Bucket}' of network '{Network}', and has no state directory; "
        + "set StatePath, or keep it running until another member has caught up");

    /// <summary>A peer without a state directory has left a network in which it was alone, and so may have released the only copies.</summary>
    /// <remarks>Set <c>StatePath</c>, or use documents, which stay in memory.</remarks>
    public static readonly LogLine RecordsReleased = new(
        new EventId(1525, nameof(RecordsReleased)), LogLevel.WarningLevel,
        "Leaving releases {Count} records of network '{Network}', and no linked member has a copy; set StatePath to keep records");

    /// <summary>The memory budget of the process has begun to refuse a room's new documents, records or durable messages.</summary>
    /// <remarks>Delete data or close rooms, keep fewer buckets, set <c>StatePath</c>, or give the process more memory.</remarks>
    public static readonly LogLine RoomShortOfMemory = new(
        new EventId(1530, nameof(RoomShortOfMemory)), LogLevel.WarningLevel, "New data is refused: {Reason}");

    /// <summary>A document or record of a legacy peer is not stored, or one is not sent to it; logged once a minute for each cause.</summary>
    /// <remarks>Follow the remedy in the message. The legacy peer gets no error.</remarks>
    public static readonly LogLine LegacyValueRefused = new(
        new EventId(1532, nameof(LegacyValueRefused)), LogLevel.WarningLevel, "'{Name}' cannot be exchanged with a legacy peer: {Reason}");

    /// <summary>A hub rejected a request, for example to join a network; logged once for each reason and connection.</summary>
    /// <remarks>Ask the hub's operator for access.</remarks>
    public static readonly LogLine HubRefused = new(
        new EventId(1604, nameof(HubRefused)), LogLevel.WarningLevel, "Hub {Hub} refused a request from {Peer}: {Reason}");

    /// <summary>A handshake with a known peer failed; logged once until a link to it opens.</summary>
    /// <remarks>Follow the remedy in the message.</remarks>
    public static readonly LogLine PeerUnreachable = new(
        new EventId(1303, nameof(PeerUnreachable)), LogLevel.WarningLevel,
        "Found {Peer} in '{Network}', but cannot reach it: {Cause}. To fix it, {Remedy}");

    /// <summary>Direct links are preferred and listen on loopback, but the hub is on another machine.</summary>
    /// <remarks>Set <c>--direct-listen</c> to an address that other machines can reach.</remarks>
    public static readonly LogLine DirectLinksLocal = new(
        new EventId(1102, nameof(DirectLinksLocal)), LogLevel.WarningLevel,
        "Direct links listen on loopback only, but hub {Hub} is on another machine, so its peers cannot connect to this one; "
        + "unless this peer can connect to them, use --direct-listen 0.0.0.0:PORT or peerpigeon.direct.listen");

    /// <summary>The hub URL points to this peer, which waits for others to join; logged once until it connects to a hub.</summary>
    public static readonly LogLine WaitingForOthers = new(
        new EventId(1605, nameof(WaitingForOthers)), LogLevel.InfoLevel, "Waiting for others at {Address}");

    /// <summary>The listener for direct links refuses connections, because the process has few file descriptors left; logged once a minute.</summary>
    /// <remarks>Raise the open file limit.</remarks>
    public static readonly LogLine OpenFileLimit = new(new EventId(1103, nameof(OpenFileLimit)), LogLevel.WarningLevel, "{Problem}");

    /// <summary>The configuration has an unknown setting, for example a misspelt one; logged at startup.</summary>
    /// <remarks>Correct or remove the setting.</remarks>
    public static readonly LogLine SettingUnknown = new(new EventId(1007, nameof(SettingUnknown)), LogLevel.WarningLevel, "Configuration: {Problem}");

    /// <summary>Broadcasts of a member did not arrive.</summary>
    /// <remarks>Read faster, or send less.</remarks>
    public static readonly LogLine MessagesMissed = new(
        new EventId(1304, nameof(MessagesMissed)), LogLevel.WarningLevel,
        "Missed {Count} broadcasts of {Peer} in '{Network}': this peer, or a link on the path, was too slow or disconnected");

    /// <summary>A neighbour is so far behind that broadcasts for it are dropped; logged once until it has caught up.</summary>
    /// <remarks>Send less, or raise <c>link.backlog-bytes</c>.</remarks>
    public static readonly LogLine NeighbourSkips = new(
        new EventId(1305, nameof(NeighbourSkips)), LogLevel.WarningLevel,
        "{Peer} in '{Network}' is too far behind and skips broadcasts; send less, or raise link.backlog-bytes");

    /// <summary>Broadcasts wait for a slow neighbour; logged at most once a minute.</summary>
    /// <remarks>Speed up that member's handlers or its connection, or send less. If it is the only neighbour, check this peer's connection.</remarks>
    public static readonly LogLine PublisherThrottled = new(
        new EventId(1310, nameof(PublisherThrottled)), LogLevel.WarningLevel,
        "Broadcasts in '{Network}' are slowed down to the pace of {Peer}, whose handlers or link cannot keep up; send less, "
        + "or set link.pace-publishers = off to let it skip messages");

    /// <summary>A stream failed after the call that sent it had completed.</summary>
    /// <remarks>Leave <c>StreamOptions.Confirm</c> on, so that the call reports the failure.</remarks>
    public static readonly LogLine StreamLost = new(
        new EventId(1306, nameof(StreamLost)), LogLevel.WarningLevel,
        "Stream {Stream} to {Peer} was not confirmed after its call had completed: {Reason}; leave StreamOptions.Confirm on to be notified");

    /// <summary>A subscription skipped messages.</summary>
    /// <remarks>Read faster, or publish less.</remarks>
    public static readonly LogLine SubscriptionSkipped = new(
        new EventId(1701, nameof(SubscriptionSkipped)), LogLevel.WarningLevel,
        "The subscription to '{Topic}' skipped messages: {Reason}");

    /// <summary>This peer gave up sending topic messages to a member.</summary>
    /// <remarks>Check that member's connection.</remarks>
    public static readonly LogLine PublicationsDropped = new(
        new EventId(1702, nameof(PublicationsDropped)), LogLevel.WarningLevel,
        "Topic messages for {Peer} were dropped: {Reason}");

    /// <summary>A request handler of the application threw.</summary>
    /// <remarks>Fix the handler; the event includes its exception.</remarks>
    public static readonly LogLine RequestHandlerThrew = new(
        new EventId(1703, nameof(RequestHandlerThrew)), LogLevel.WarningLevel,
        "The handler of '{Topic}' threw while it served {Peer} (error id {ErrorId})");

    /// <summary>A request handler can be called by any peer, because the network has no key.</summary>
    /// <remarks>Set <c>NetworkKey</c> to make the network private.</remarks>
    public static readonly LogLine ServingInOpenNetwork = new(
        new EventId(1704, nameof(ServingInOpenNetwork)), LogLevel.WarningLevel,
        "Serving '{Topic}' in '{Network}', which has no key: any peer that knows the network's name can call it; "
        + "set NetworkKey or --network-key-file");

    /// <summary>A member with a name became known.</summary>
    public static readonly LogLine NamedMemberJoined = new(
        new EventId(1705, nameof(NamedMemberJoined)), LogLevel.InfoLevel,
        "Member {Peer} is in '{Network}'");

    /// <summary>A member with a name left or failed.</summary>
    public static readonly LogLine NamedMemberLeft = new(
        new EventId(1706, nameof(NamedMemberLeft)), LogLevel.InfoLevel,
        "Member {Peer} has left '{Network}'");

    /// <summary><c>WaitUntilKnownAsync</c> has returned, although some members cannot confirm; logged once for each cause.</summary>
    /// <remarks>Give the publishers a name or a tag and select them.</remarks>
    public static readonly LogLine SubscriptionsUnconfirmed = new(
        new EventId(1707, nameof(SubscriptionsUnconfirmed)), LogLevel.WarningLevel,
        "Some members may not know this peer's subscriptions yet, and will replay only their last 1 MiB of publications: {Reason}");

    /// <summary>The exact topics of the members that this peer sends to exceed their share of its memory budget.</summary>
    /// <remarks>Nothing is lost, but the traffic grows. Raise <c>peerpigeon.memory</c>, or use fewer subscriptions and handlers.</remarks>
    public static readonly LogLine TooManyTopics = new(
        new EventId(1708, nameof(TooManyTopics)), LogLevel.WarningLevel,
        "The topics of {Peer} do not fit into this peer's memory budget, so that member also gets messages that it has not subscribed to");

    /// <summary>A durable message expired, was rejected, or was lost with its sender's disk.</summary>
    /// <remarks>Fix the reported cause, and enqueue the message again if it is still needed.</remarks>
    public static readonly LogLine DurableMessageFailed = new(
        new EventId(1710, nameof(DurableMessageFailed)), LogLevel.WarningLevel,
        "Durable message {MessageId} failed: {Reason}");

    /// <summary>The state directory has durable messages of a network that is no longer this peer's home.</summary>
    /// <remarks>Check the network's name and key. To deliver or cancel the messages, return to that network. Do not enqueue them again.</remarks>
    public static readonly LogLine MessagesInOtherNetwork = new(
        new EventId(1711, nameof(MessagesInOtherNetwork)), LogLevel.WarningLevel,
        "{Count} durable messages wait in network '{Network}', and are not delivered until this peer returns to it");

    /// <summary>A custodian's copy of a durable message expired before this peer learned the outcome.</summary>
    /// <remarks>The sender reports a failure, unless it was restored from a backup that lacks the message.</remarks>
    public static readonly LogLine CopyExpired = new(
        new EventId(1712, nameof(CopyExpired)), LogLevel.InfoLevel,
        "Durable message {MessageId} of {Peer} may or may not have been handled, and its copy here has expired");

    /// <summary>A handler or subscription has been running with one durable message for five minutes.</summary>
    /// <remarks>If it hangs, cancel the message at its sender or restart this peer. <c>WorkTimeout</c> limits each attempt.</remarks>
    public static readonly LogLine DurableHandlerSlow = new(
        new EventId(1715, nameof(DurableHandlerSlow)), LogLevel.WarningLevel,
        "The receiver of '{Topic}' has been running for five minutes with durable message {MessageId} from {Sender}");

    /// <summary>This peer keeps durable messages of a sender that was removed, or that may have lost them.</summary>
    /// <remarks>The message names the remedy. `pigeon queue` lists all such senders.</remarks>
    public static readonly LogLine MessagesHeld = new(
        new EventId(1717, nameof(MessagesHeld)), LogLevel.WarningLevel, "An operator is needed: {Problem}");

    /// <summary>A durable message to every member was enqueued while this peer may not have known all of them.</summary>
    /// <remarks>Compare its addressees with the members, and enqueue it for those that are missing.</remarks>
    public static readonly LogLine AddresseesUncertain = new(
        new EventId(1718, nameof(AddresseesUncertain)), LogLevel.WarningLevel,
        "Durable message {MessageId} goes only to the members that this peer knows, and there may be others: {Reason}");

    /// <summary>A command to the mediator failed.</summary>
    /// <remarks>Fix the reported cause, and send the command again.</remarks>
    public static readonly LogLine MediatorCommandFailed = new(
        new EventId(1720, nameof(MediatorCommandFailed)), LogLevel.WarningLevel, "The mediator could not carry out {Command}: {Reason}");

    /// <summary>A member may not use Akka.Remote.</summary>
    /// <remarks>Allow the member if you trust it.</remarks>
    public static readonly LogLine AssociationRefused = new(
        new EventId(1721, nameof(AssociationRefused)), LogLevel.WarningLevel, "Refused an Akka.Remote association from {Peer}: {Reason}");

    /// <summary>An Akka.Cluster node has neither joined nor formed a cluster within 30 seconds. It keeps trying.</summary>
    /// <remarks>Start all seeds, and give the nodes the same seeds, system name and allowed members.</remarks>
    public static readonly LogLine ClusterNotJoined = new(
        new EventId(1722, nameof(ClusterNotJoined)), LogLevel.WarningLevel, "This node has not joined the cluster yet: {Reason}");

    /// <summary>An absent member was forgotten, by an operator or after <c>storage.forget-absent-after</c>.</summary>
    public static readonly LogLine MemberForgotten = new(
        new EventId(1730, nameof(MemberForgotten)), LogLevel.InfoLevel, "Forgot the member {Member}, because {Reason}; messages to all leave it out");

    /// <summary>A type has an attribute of the JSON library that is not in use; logged once for each type.</summary>
    /// <remarks>Add the attribute of the library in use, or choose the other serializer.</remarks>
    public static readonly LogLine AttributeIgnored = new(
        new EventId(1740, nameof(AttributeIgnored)), LogLevel.WarningLevel,
        "Type {Type} has {Attribute} from {Other}, which has no effect, because the serializer is {Library}; add that library's attribute, "
        + "or set MeshOptions.Serializer");

    /// <summary>The mesh's serializer does not write JSON, which direct messages, records and documents need; logged once for each type.</summary>
    /// <remarks>Give the type Newtonsoft.Json's attributes, above all for the members that must not be sent.</remarks>
    public static readonly LogLine SerializerNotJson = new(
        new EventId(1741, nameof(SerializerNotJson)), LogLevel.WarningLevel,
        "{Serializer} does not write {Type} as JSON, so direct messages, records and documents use Newtonsoft.Json and its attributes for it");

    /// <summary>Members are not sent, because the JSON library that is not in use ignores them; logged once for each type.</summary>
    /// <remarks>Versions up to 0.4.0 sent them. To keep that, add JsonProperty (Newtonsoft.Json) or JsonInclude (System.Text.Json).</remarks>
    public static readonly LogLine MemberOmitted = new(
        new EventId(1743, nameof(MemberOmitted)), LogLevel.WarningLevel,
        "Type {Type} has [JsonIgnore] on {Members} from {Other}, so that data is not sent, "
        + "and is stored only in documents and records that already have it; "
        + "confirm it with [JsonIgnore] from {Library}, or add another attribute of that library to send it");

    /// <summary>Handlers of different groups or subscribers match some work, so each gets only a part of it; logged once for each topic.</summary>
    /// <remarks>If each service must get every message, give its handlers a <c>Subscriber</c>, and send to <c>To.Subscribers</c>.</remarks>
    public static readonly LogLine WorkSplitBetweenGroups = new(
        new EventId(1750, nameof(WorkSplitBetweenGroups)), LogLevel.WarningLevel,
        "Work on '{Topic}' is split between the groups {Groups}; if each must get every message, send it to To.Subscribers");

    /// <summary>This peer has registered a topic of a durable subscriber.</summary>
    public static readonly LogLine SubscriberRegistered = new(
        new EventId(1751, nameof(SubscriberRegistered)), LogLevel.InfoLevel, "Registered the subscriber '{Subscriber}' for '{Topic}'");

    /// <summary>A topic of a durable subscriber was deleted, here or at another member. Its events at this peer are discarded.</summary>
    public static readonly LogLine SubscriberDeleted = new(
        new EventId(1752, nameof(SubscriberDeleted)), LogLevel.InfoLevel, "{Member} has deleted the subscriber '{Subscriber}' for '{Topic}'");

    /// <summary>This peer has discarded its waiting and failed events for a subscriber or a topic that was deleted.</summary>
    /// <remarks>If the deletion was a mistake, start the subscriber, and publish those events again from your own data.</remarks>
    public static readonly LogLine EventsDiscarded = new(
        new EventId(1753, nameof(EventsDiscarded)), LogLevel.WarningLevel, "Discarded {Count} events of the deleted subscriber '{Subscriber}'");

    /// <summary>A statement was added to the roster of the managed network.</summary>
    /// <remarks>Keep these lines as the audit log. `pigeon roster` lists all statements.</remarks>
    public static readonly LogLine RosterChanged = new(
        new EventId(1801, nameof(RosterChanged)), LogLevel.InfoLevel, "Roster statement {Statement}: {Change}");

    /// <summary>The roster or the policy has denied something, at this peer's request or another's; logged at a limited rate.</summary>
    /// <remarks>Change the policy or the member's roles if it should be allowed. `pigeon policy check` explains a decision.</remarks>
    public static readonly LogLine AccessDenied = new(new EventId(1802, nameof(AccessDenied)), LogLevel.WarningLevel, "Denied: {Reason}");

    /// <summary>This peer is not a member of its managed network: it waits, was refused, or has been removed.</summary>
    /// <remarks>The reason names the remedy.</remarks>
    public static readonly LogLine NotAdmitted = new(new EventId(1803, nameof(NotAdmitted)), LogLevel.WarningLevel, "Not a member: {Reason}");

    /// <summary>Two members share a name or an invitation, because admins worked apart or one was restored from a backup.</summary>
    /// <remarks>Remove the one that does not belong.</remarks>
    public static readonly LogLine RosterConflict = new(
        new EventId(1804, nameof(RosterConflict)), LogLevel.WarningLevel, "Member {Member} has a conflict: {Reason}");

    /// <summary>Changes of the roster are in force, but not on the disk. The write is repeated.</summary>
    /// <remarks>Free disk space. After a restart, other members supply them again.</remarks>
    public static readonly LogLine RosterNotSaved = new(
        new EventId(1805, nameof(RosterNotSaved)), LogLevel.WarningLevel, "The roster cannot be written: {Reason}");

    /// <summary>At an admin: statements are void, policies conflict, a machine is cloned, or a recovery is waiting.</summary>
    /// <remarks>The message names the remedy.</remarks>
    public static readonly LogLine RosterProblem = new(
        new EventId(1806, nameof(RosterProblem)), LogLevel.WarningLevel, "The roster needs attention: {Problem}");

    /// <summary>A member of a managed network has addressed work by a tag, which any member can claim; logged once.</summary>
    /// <remarks>Address it to a role, which the roster proves.</remarks>
    public static readonly LogLine UnprovenTag = new(
        new EventId(1807, nameof(UnprovenTag)), LogLevel.WarningLevel,
        "Work for the tag {Tag} can be taken by any member that claims the tag and may subscribe to its topic; use a role instead (To.Role, --role)");

    /// <summary>An admin has changed this peer's durable messages, or cleared its reports of lost data.</summary>
    /// <remarks>None if that was intended. Otherwise remove the admin.</remarks>
    public static readonly LogLine RemoteChange = new(new EventId(1808, nameof(RemoteChange)), LogLevel.WarningLevel, "Admin {Admin} has {Change}");

    /// <summary>A byte stream was refused, or a connection of an exposed or forwarded port has failed; logged at a limited rate.</summary>
    /// <remarks>The reason names the remedy.</remarks>
    public static readonly LogLine ConnectionFailed = new(
        new EventId(1901, nameof(ConnectionFailed)), LogLevel.WarningLevel, "Connection of '{Service}' with {Member}: {Reason}");

    /// <summary>A peer without a state directory exposes a port. It gets a new id at each start, which forwarding peers refuse.</summary>
    /// <remarks>Give it a state directory.</remarks>
    public static readonly LogLine ExposedWithoutState = new(
        new EventId(1902, nameof(ExposedWithoutState)), LogLevel.WarningLevel,
        "'{Service}' is exposed without a state directory, so forwards to this peer will fail with name_changed after its restart; set --state or "
        + "StatePath");

    /// <summary>All events, ordered by id.</summary>
    public static readonly ImmutableArray<LogLine> All =
    [
        HandlerThrew, StateDamaged, PreferencesNotWritten, RecordsDamaged, EventsLeftOut, ScheduledActionThrew, SettingUnknown,
        StateKeptInPlace, StateExposed, RecordsInUse, StateInProject, StateInRepository, RoomClosed, RoomCloseTimedOut,
        StateDirectoryTaken, MessagesStranded, StateDirectoryDrained,
        RoomSourceFailed, RoomSourceRecovered, RoomNotOpened, RoomRecovered, RoomOptionsRefused, RoomKeyRotated, RoomsNotReady,
        WebRtcTrouble, DirectLinksLocal, OpenFileLimit, FallbackChanged, NameMistakable, KeyOutdated, VersionOutdated,
        PeerRefused, KeyMissed, PeerUnreachable, MessagesMissed, NeighbourSkips, StreamLost, PublisherThrottled,
        BridgeNotGranted, BridgeDrops, RecordsNotDurable, ShardLost,
        SubscriberThrew, DocumentsUnusable, DocumentsFull, DocumentsDamaged, ClockDiffers, DocumentsOutdated,
        BucketHandedOver, BucketErased, TooManyBuckets, DocumentsUnreadable, DocumentsNotShared, RecordsReleased,
        RoomShortOfMemory, LastCopiesLost, LegacyValueRefused,
        HubJoined, HubLost, IdInUse, HubRefused, WaitingForOthers, LanTrouble,
        SubscriptionSkipped, PublicationsDropped, RequestHandlerThrew, ServingInOpenNetwork, NamedMemberJoined, NamedMemberLeft,
        SubscriptionsUnconfirmed, TooManyTopics,
        DurableMessageFailed, MessagesInOtherNetwork, CopyExpired, DurableHandlerSlow, MessagesHeld,
        AddresseesUncertain,
        MediatorCommandFailed, AssociationRefused, ClusterNotJoined, MemberForgotten,
        AttributeIgnored, SerializerNotJson, MemberOmitted,
        WorkSplitBetweenGroups, SubscriberRegistered, SubscriberDeleted, EventsDiscarded,
        RosterChanged, AccessDenied, NotAdmitted, RosterConflict, RosterNotSaved, RosterProblem, UnprovenTag, RemoteChange,
        ConnectionFailed, ExposedWithoutState,
    ];
}
