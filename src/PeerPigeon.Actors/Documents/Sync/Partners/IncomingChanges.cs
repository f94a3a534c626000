using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Gets the versions of one partner: compares once, follows its changes from then on, and fetches the new versions.</summary>
/// <remarks>One request is outstanding at a time. After a timeout it probes first, so that a slow line does not carry an answer twice.</remarks>
/// <param name="host">Is notified of the progress.</param>
internal sealed class IncomingChanges(Partner partner, SyncComponents sync, IPartnerHost host)
{
    // The comparison pauses while this many versions wait to be fetched.
    private const int MaxBacklog = 256;

    // The slowest rate at which an answer is expected, in bytes per second.
    private const double SlowRate = 8000;

    // More bytes than a link's upkeep traffic delivers within one timeout.
    private const int BusyLinkBytes = 2048;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2), PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly WantedVersions _wanted = new(partner.Id, sync);
    private RangeComparison? _comparison;
    private DocumentMessage? _firstAnswer;
    private (DocumentMessage Message, MonotonicTime SentAt)? _request;
    private long? _position;
    private long _receivedBytes;
    private bool? _wantsEager;
    private int _lastRequest, _failures;
    private bool _mustOpen, _mustAck, _isInLine, _isEnded, _wasIdle = true;

    public int Session { get; private set; }

    public bool IsComparing => _comparison is not null;

    /// <summary>Whether the comparison has found versions that have not arrived yet.</summary>
    public bool IsBehind => _comparison is not null && _wanted.Backlog > 0;

    private SyncTransport Transport => sync.Context.Transport;

    // A partner with writes that no member is known to have waits until this peer is idle, and then asks for them.
    private bool MayHavePending => _position is not null || _firstAnswer is { HasPending: true };

    private PartnerFilter Filter => new(partner.Id, sync.Context.Bucket.KeepsOnlyQueues, []);

    // All newcomers compare once with the same few members. Their answers are then late, and flooded searches would keep a slow line full.
    // A member whose announcement has not arrived has no route yet.
    private int FailuresUntilSearch => partner.MutualInterest == PartnerInterest.None && sync.Context.Memory.Keepers.ContainsKey(partner.Id) ? 2 : 1;

    /// <summary>Starts a new session, with a comparison.</summary>
    public void Compare()
    {
        Session = sync.Context.Random.Next(1 << 30);
        _comparison = new();
        _firstAnswer = null;
        _position = null;
        _wasIdle = false;
        foreach (ulong place in sync.Intake.Incomplete)
            _wanted.AddParts(place);
        Probe(isLost: _request?.Message.Step == DocumentStep.Compare);
    }

    /// <summary>Checks that the partner still has the session, and sends it this peer's interest.</summary>
    /// <param name="isLost">Whether an outstanding request has probably been lost.</param>
    public void Probe(bool isLost)
    {
        if (isLost || _failures > 0)
            EndRequest();
        _mustOpen = true;
        Advance();
    }

    /// <summary>Fetches the partner's current versions of some places.</summary>
    public void Fetch(IEnumerable<ulong> places)
    {
        _wanted.AddListed(places.Take(MaxBacklog - _wanted.Backlog).Select(place => new VersionNotice(place, Id: 0, OutgoingChanges.EagerBytes)));
        Advance();
    }

    public void OnChanges(DocumentMessage changes, long position)
    {
        if (position < _position)
            return;
        _position = position;
        _mustAck = true;
        _wanted.SetAnnounced(changes.Versions);
        IntakeResult? result = changes.Entries.IsEmpty ? null : host.Take(partner, changes);
        bool wereAllKnown = result is { Taken: 0, Known: > 0 };
        if (wereAllKnown)
        {
            partner.IsLazy = true;
            _wantsEager = false;
        }

        Advance();
    }

    public void OnCompared(DocumentMessage answer)
    {
        if (_request is not ({ Step: DocumentStep.Compare } request, _) || answer.Request != request.Request)
            return;
        OnAnswer(answer.Versions.Length * VersionNotice.TextBytes);
        if (!request.Numbers.IsEmpty)
        {
            _firstAnswer ??= answer;
            _comparison!.OnAnswer(request.Numbers.Length / 2, answer);
            _wanted.AddListed(answer.Versions);
        }

        Advance();
    }

    public void OnFetched(DocumentMessage answer)
    {
        bool isBulk = _wanted.HasAnnounced ? BytesOf(answer) > OutgoingChanges.EagerBytes : _comparison is not null;
        bool isDownloading = isBulk && !_wanted.HasParts && !_mustOpen && !sync.Intake.MustPause();
        if (isDownloading && Transport.HasHeadroom(partner.Id) && AnsweredBy(answer) is { } fetched)
            RequestNextAndStore(answer, fetched);
        else
            Store(answer);
        Advance();
    }

    public void End()
    {
        _isEnded = true;
        EndRequest();
    }

    /// <summary>Acknowledges the completed batches, and sends the next request.</summary>
    public void Advance()
    {
        if (_isEnded)
            return;
        if (sync.Intake.MustPause() && !_mustOpen)
        {
            Poll();
            return;
        }

        _wanted.Prune();
        bool isIdle = _comparison is null or { IsDone: true } && _wanted is { Backlog: 0, HasAnnounced: false };
        bool mustReportIdle = isIdle && !_wasIdle && MayHavePending;
        if (!_wanted.HasAnnounced && (_mustAck || mustReportIdle))
            Acknowledge(isIdle);
        _wasIdle = isIdle;
        if (_comparison is { IsDone: true } && _wanted.Backlog == 0)
        {
            _comparison = null;
            host.OnCompared(partner, _firstAnswer!);
        }

        if (_request is not null || _isEnded)
            return;
        if (_mustOpen)
            Open();
        else if (!isIdle && Transport.AwaitsLink(partner.Id, _wanted.Bytes))
            Poll();
        else if (!isIdle)
            Download();
    }

    // The partner prepares its next answer while this one is verified. There is still only one request outstanding.
    private void RequestNextAndStore(DocumentMessage answer, VersionNotice[] answered)
    {
        _wanted.OnAnswered(answered);
        OnAnswer(BudgetUsedBy(answer, answered));
        if (Transport.HasHeadroom(partner.Id) && (_comparison is not null || _wanted.HasAnnounced))
            Download();
        if (host.Take(partner, answer).Invalid > 0)
            sync.Intake.OnInvalid(answered, partner.Id);

        // Only a stored document reveals its parts.
        foreach (VersionNotice version in answered)
            _wanted.AddParts(version.Place);
    }

    private void Store(DocumentMessage answer)
    {
        IntakeResult result = host.Take(partner, answer);
        if (AnsweredBy(answer) is { } answered)
        {
            if (result.Invalid > 0)
                sync.Intake.OnInvalid(answered, partner.Id);
            // This partner was the first with a small change, so it should send the next one without asking.
            bool wasFirst = result.Taken > 0 && _wanted.HasAnnounced;
            if (partner.IsLazy && wasFirst && BytesOf(answer) <= OutgoingChanges.EagerBytes)
            {
                partner.IsLazy = false;
                _wantsEager = true;
            }

            _wanted.OnAnswered(answered);
            OnAnswer(BudgetUsedBy(answer, answered));
        }
    }

    /// <returns>Null if it does not answer the outstanding request.</returns>
    private VersionNotice[]? AnsweredBy(DocumentMessage answer) =>
        _request is ({ Step: DocumentStep.Fetch } request, _) && answer.Request == request.Request
            ? [.. request.Versions.Take(Math.Max(1, answer.Answered ?? 0))]
            : null;

    private static int BytesOf(DocumentMessage answer) => answer.Entries.Sum(entry => entry.Utf8.Length);

    // A request is limited by the announced sizes, which include the store's overhead. A budget of twice the bytes of one document would
    // therefore never admit a second one. The announced sizes are not used as they are, because some are guesses.
    private static int BudgetUsedBy(DocumentMessage answer, VersionNotice[] answered)
    {
        int bytes = BytesOf(answer);
        return Math.Clamp(answered.Sum(version => version.Size), bytes, bytes + (answer.Entries.Length * StoreBounds.PerRecord));
    }

    private void Download()
    {
        if (_isInLine)
            return;
        _isInLine = true;
        Transport.Download(partner.Id, TryRequest);
    }

    private void Poll() => sync.Clock.Once((this, nameof(Poll)), PollInterval, Advance);

    private void Acknowledge(bool isIdle)
    {
        sync.Send(partner.Id, new DocumentMessage(DocumentStep.Ack, [], [], [])
        {
            Session = Session, Position = _position, IsEager = _wantsEager, IsSettled = isIdle,
        });
        _mustAck = false;
        _wantsEager = null;
    }

    // Only a request with the first range starts a session at the partner.
    private void Open()
    {
        _mustOpen = false;
        bool isNew = _comparison is { IsNew: true };
        Send(
            new DocumentMessage(DocumentStep.Compare, [], isNew ? _comparison!.Next(sync.Offered, Filter, limit: 1) : [], [])
            {
                Interest = (int)partner.Interest, Epoch = partner.Epoch, IsQueuesOnly = Filter.IsQueuesOnly, Without = isNew ? host.Blocked : [],
                Room = sync.Intake.Room, NeedsSearch = _failures >= FailuresUntilSearch,
            },
            SyncComponents.Backoff(Timeout, _failures));
    }

    private bool TryRequest(int budget)
    {
        _isInLine = false;
        if (_isEnded || _request is not null)
            return false;
        _wanted.Prune();
        ImmutableArray<VersionNotice> versions = _wanted.Next(budget);
        if (!versions.IsEmpty)
        {
            sync.Fetching.UnionWith(versions.Select(version => version.Place));
            Send(new DocumentMessage(DocumentStep.Fetch, [], [], []) { Versions = versions }, TimeoutFor(versions.Sum(version => version.Size)));
        }
        else if (_comparison is { IsDone: false, IsNew: false } && _wanted.Backlog < MaxBacklog)
        {
            int limit = Math.Min(budget / VersionNotice.TextBytes, MaxBacklog);
            ImmutableArray<ulong> ranges = _comparison.Next(sync.Offered, Filter, limit);
            Send(new DocumentMessage(DocumentStep.Compare, [], ranges, []) { Limit = limit, Room = sync.Intake.Room }, TimeoutFor(2 * budget));
        }
        else
        {
            Poll();      // other partners are sending the rest
        }

        return _request is not null;
    }

    private static TimeSpan TimeoutFor(int bytes) => Timeout + TimeSpan.FromSeconds(bytes / SlowRate);

    private void Send(DocumentMessage request, TimeSpan timeout)
    {
        _lastRequest = (_lastRequest + 1) % 10_000;
        _request = (request with { Session = Session, Request = _lastRequest }, sync.Clock.Now);
        sync.Send(partner.Id, _request.Value.Message);
        _receivedBytes = Transport.BytesFrom(partner.Id);
        sync.Clock.Once(this, timeout, OnTimeout);
    }

    private void OnAnswer(int bytes)
    {
        _failures = 0;
        Transport.OnAnswer(partner.Id, bytes, sync.Clock.Now - _request!.Value.SentAt);
        EndRequest();
    }

    private void OnTimeout()
    {
        // The answer shares the partner's link with its other bulk data.
        long before = _receivedBytes;
        _receivedBytes = Transport.BytesFrom(partner.Id);
        if (sync.Clock.Now - _request?.SentAt < LinkQueues.MaxWait && (Transport.IsCongested || _receivedBytes - before >= BusyLinkBytes))
        {
            sync.Clock.Once(this, Timeout, OnTimeout);
            return;
        }

        EndRequest();
        _failures++;
        host.OnSilent(partner, _failures);
        Probe(isLost: true);
    }

    private void EndRequest()
    {
        if (_request?.Message is not { } request)
            return;
        _request = null;
        sync.Clock.Cancel(this);
        sync.Fetching.ExceptWith(request.Versions.Select(version => version.Place));
        if (request.Interest is null)
            Transport.EndDownload(partner.Id);
    }
}

/// <summary>The services that <see cref="IncomingChanges"/> needs from the local peer.</summary>
internal interface IPartnerHost
{
    /// <inheritdoc cref="ISyncHost.Blocked" />
    ImmutableArray<ulong> Blocked { get; }

    /// <summary>Stores the entries of a message.</summary>
    IntakeResult Take(Partner partner, DocumentMessage message);

    /// <summary>This peer has fetched every acceptable version that the partner had when it sent its first answer.</summary>
    void OnCompared(Partner partner, DocumentMessage firstAnswer);

    /// <summary>The partner has not answered for this many times in a row.</summary>
    void OnSilent(Partner partner, int failures);
}
