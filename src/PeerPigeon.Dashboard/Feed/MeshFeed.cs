using System.Collections.Concurrent;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Feed;

/// <summary>
/// The dashboard's data for one mesh: log, chat, network changes and traffic samples. Events are recorded for pages that are opened later; refreshing
/// and per-second sampling run only while a page is open.
/// </summary>
internal sealed class MeshFeed : IDisposable
{
    /// <summary>Lines of the log that are kept.</summary>
    public const int MaxLog = 500;

    /// <summary>Lines of the chat that are kept.</summary>
    public const int MaxChat = 300;

    /// <summary>Changes of network that are kept.</summary>
    public const int MaxChanges = 50;

    /// <summary>Departures of members that are kept.</summary>
    public const int MaxDepartures = 100;

    /// <summary>Seconds that the sparklines show.</summary>
    public const int MaxSamples = 120;

    /// <summary>Peers whose messages are counted for the ring; those beyond are left out.</summary>
    public const int MaxFlows = 512;

    /// <summary>Characters of one text that are kept in the chat and the log.</summary>
    public const int MaxText = 2_000;

    /// <summary>Longer messages whose whole text is kept.</summary>
    public const int MaxLongTexts = 20;

    private readonly TimeProvider _time;
    private readonly ChangeNotifier _notifier;
    private readonly bool _keepsHistory;
    private volatile bool _isWatched;
    private long _number;
    private int _messages;

    /// <param name="keepsHistory"><see cref="DashboardOptions.KeepsHistory"/>.</param>
    public MeshFeed(IPeerPigeonMesh mesh, TimeProvider time, bool keepsHistory = true)
    {
        Mesh = mesh;
        _time = time;
        _keepsHistory = keepsHistory;
        _notifier = new(time, Begin, End, Second);
        if (keepsHistory)
            Attach();
    }

    public IPeerPigeonMesh Mesh { get; }

    /// <summary>False for a room, because hundreds of them must not each keep messages that nobody reads. Its other events are small.</summary>
    public bool KeepsUnwatchedMessages { get; init; } = true;

    public RingBuffer<LogEntry> Log { get; } = new(MaxLog);

    public RingBuffer<NetworkChange> Changes { get; } = new(MaxChanges);

    public RingBuffer<Departure> Departures { get; } = new(MaxDepartures);

    public RingBuffer<Sample> Samples { get; } = new(MaxSamples);

    /// <summary>The message count of each peer since a page was opened. An increase animates its link.</summary>
    public ConcurrentDictionary<PeerId, int> Flows { get; } = new();

    public RingBuffer<ChatLine> Chat { get; } = new(MaxChat);

    /// <summary>The whole texts of the latest lines that are clipped, by their numbers.</summary>
    public RingBuffer<(long Number, string Text)> LongTexts { get; } = new(MaxLongTexts);

    /// <summary>Pages that listen.</summary>
    public int Listeners => _notifier.Listeners;

    /// <inheritdoc cref="ChangeNotifier.Listen"/>
    public IDisposable Listen(Action changed) => _notifier.Listen(changed);

    /// <summary>Adds a chat message, or updates the delivery state of a sent one.</summary>
    public void Put(ChatLine line)
    {
        if (line.Text.Length > MaxText)
        {
            LongTexts.Put(known => known.Number == line.Number, (line.Number, line.Text));
            line = line with { Text = Clip(line.Text), IsClipped = true };
        }

        if (line.IsOwn)
            Chat.Put(known => known.Number == line.Number, line);
        else
            Chat.Add(line);
        _notifier.Changed();
    }

    /// <summary>A unique line number.</summary>
    public long NextNumber() => Interlocked.Increment(ref _number);

    /// <summary>Adds a line to the log.</summary>
    /// <param name="peer">The peer that it is about, whose name may become known only later.</param>
    /// <param name="keyword">A word by which an operator would search for it.</param>
    public void Note(LogKind kind, string text, PeerId? peer = null, string? keyword = null)
    {
        Log.Add(new(NextNumber(), _time.GetUtcNow(), kind, Clip(text)) { Peer = peer, Keyword = keyword });
        _notifier.Changed();
    }

    /// <summary>Logs the result of a viewer's action, and returns it.</summary>
    public string Record(LogKind kind, string result)
    {
        Note(kind, result);
        return result;
    }

    public void Dispose()
    {
        _notifier.Dispose();
        if (_keepsHistory)
            Detach();
    }

    // Never cuts inside a surrogate pair.
    internal static string Clip(string text) => text.Length <= MaxText ? text
        : string.Create(
            CultureInfo.InvariantCulture,
            $"{text.AsSpan(0, MaxText - (char.IsHighSurrogate(text[MaxText - 1]) ? 1 : 0))}… ({text.Length:N0} characters in total)");

    private static string TextOf(JToken content) => content.Type == JTokenType.String ? (string)content! : JsonText.Of(content);

    private void Begin()
    {
        _isWatched = true;
        if (!_keepsHistory)
            Attach();
        Samples.Add(new(Mesh.GetStatus().ConnectedCount, 0));
    }

    private void End()
    {
        _isWatched = false;
        if (!_keepsHistory)
            Detach();
        Flows.Clear();
        Interlocked.Exchange(ref _messages, 0);
    }

    private void Attach()
    {
        Mesh.StatusChanged += OnStatus;
        Mesh.MessageReceived += OnMessage;
        Mesh.BinaryReceived += OnBinary;
        Mesh.PeerConnected += OnConnected;
        Mesh.PeerDisconnected += OnDisconnected;
        Mesh.MemberJoined += OnMemberJoined;
        Mesh.MemberLeft += OnMemberLeft;
        Mesh.MessagesMissed += OnMissed;
    }

    private void Detach()
    {
        Mesh.StatusChanged -= OnStatus;
        Mesh.MessageReceived -= OnMessage;
        Mesh.BinaryReceived -= OnBinary;
        Mesh.PeerConnected -= OnConnected;
        Mesh.PeerDisconnected -= OnDisconnected;
        Mesh.MemberJoined -= OnMemberJoined;
        Mesh.MemberLeft -= OnMemberLeft;
        Mesh.MessagesMissed -= OnMissed;
    }

    private void Second() => Samples.Add(new(Mesh.GetStatus().ConnectedCount, Interlocked.Exchange(ref _messages, 0)));

    private void OnStatus(object? sender, MeshStatusChanged change)
    {
        var isAboutFallback = false;
        if (change.Change == MeshStatusChange.Network)
        {
            isAboutFallback = change.Status.IsInFallbackMode || Changes.Snapshot() is [.., { IsFallback: true }];
            Changes.Add(new(_time.GetUtcNow(), change.Status.NetworkName, change.Status.IsInFallbackMode, change.Message));
        }

        if (change.Change == MeshStatusChange.Peers)
            _notifier.Changed();
        else
        {
            Note(
                change.Change switch { MeshStatusChange.Network => LogKind.Network, MeshStatusChange.Error => LogKind.Error, _ => LogKind.Status },
                change.ErrorCode is { } code ? $"{change.Message} ({code})" : change.Message,
                keyword: isAboutFallback ? "fallback" : null);
        }
    }

    private void OnMessage(object? sender, MeshMessage message)
    {
        if (!_isWatched && !KeepsUnwatchedMessages)
            return;
        if (_isWatched)
            Interlocked.Increment(ref _messages);
        if (_isWatched && (Flows.Count < MaxFlows || Flows.ContainsKey(message.From)))
            Flows.AddOrUpdate(message.From, 1, static (_, count) => count + 1);
        string text = TextOf(message.Json.Raw);
        string? name = Mesh.SenderOf(message);
        Put(new(NextNumber(), _time.GetUtcNow(), message.From, message.Direct ? Mesh.PeerId : null, text, message.NetworkName)
        {
            FromName = name,
            Hops = message.Hops,
            Encrypted = message.Encrypted,
            Verified = message.Verified,
        });
        Note(
            LogKind.Message,
            $"{(message.Direct ? "direct message" : "message")} from {MemberNames.Label(message.From, name)} in {message.NetworkName}: {text}",
            message.From);
    }

    private void OnMissed(object? sender, MessagesMissed missed) =>
        Note(LogKind.Error, $"broadcasts from {Mesh.LabelOf(missed.Origin)} in {missed.NetworkName} were missed: {missed.Count}", missed.Origin);

    private void OnBinary(object? sender, MeshBinary binary) =>
        Note(LogKind.Message, $"{binary.Data.Length} bytes from {Mesh.LabelOf(binary.From)} in {binary.NetworkName}", binary.From);

    private void OnConnected(object? sender, PeerLinked linked) =>
        Note(LogKind.Link, $"link with {Mesh.LabelOf(linked.PeerId)} in {linked.NetworkName} opened ({linked.Link})", linked.PeerId);

    private void OnDisconnected(object? sender, PeerUnlinked unlinked) =>
        Note(LogKind.Link, $"link with {Mesh.LabelOf(unlinked.PeerId)} in {unlinked.NetworkName} ended: {unlinked.Reason}", unlinked.PeerId);

    private void OnMemberJoined(object? sender, MemberJoined joined) =>
        Note(
            LogKind.Member,
            $"{Mesh.LabelOf(joined.Member.PeerId)} is in {joined.Member.NetworkName}{(joined.Member.Verified ? "" : ", unproven")}",
            joined.Member.PeerId);

    private void OnMemberLeft(object? sender, MemberLeft left)
    {
        Departures.Add(new(left, _time.GetUtcNow()));
        Note(LogKind.Member, $"{MemberNames.Label(left.PeerId, left.Name)} left {left.NetworkName}", left.PeerId);
    }
}
