using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Hosting;

/// <summary>Finds durable messages in the directories of a <see cref="SharedStatePath"/> that no replica uses, and has them drained.</summary>
/// <param name="folder">The shared folder.</param>
/// <param name="own">The number of this replica's directory.</param>
/// <param name="drain">Locks a directory, and starts to drain it.</param>
/// <param name="report">Receives the problems whenever they change.</param>
/// <param name="warn">Receives the damage that was found in a database.</param>
internal sealed class UnusedStateDirectories(
    SharedStatePath folder, int own, Func<int, DirectoryDrain> drain, Action<Diagnosis[]> report, Action<string> warn) : IAsyncDisposable
{
    /// <summary>So many successive reviews span 30 seconds, in which a restarting replica takes its directory again.</summary>
    public const int UnusedReviews = 4;

    // A drain that has left messages is repeated after ten minutes, because its obstacle may have passed.
    private const int ReviewsUntilRetry = 60;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<int, int> _reviewsLeft = [];
    private readonly Dictionary<int, DirectoryDrain> _drains = [];

    // The unused directories that have been examined, each with its problem. One without a problem stays empty until a replica takes it.
    private readonly Dictionary<int, Diagnosis?> _settled = [];

    private DateTime _lastTakenAt;
    private Diagnosis[] _problems = [];
    private ITimer? _timer;
    private bool _isDisposed;

    public void Start(TimeProvider time) => _timer = time.CreateTimer(_ => Review(), state: null, TimeSpan.Zero, Interval);

    public void Review()
    {
        lock (_gate)
        {
            if (_isDisposed || ReviewAll() is not { } problems || problems.SequenceEqual(_problems))
                return;
            _problems = problems;
            report(problems);
        }
    }

    /// <summary>Waits for a running review and ends the drains, which have other directories locked.</summary>
    public async ValueTask DisposeAsync()
    {
        _timer?.Dispose();
        lock (_gate)
            _isDisposed = true;
        await Task.WhenAll(_drains.Values.Select(running => running.StopAsync()));
    }

    /// <returns>The problems; null if another replica does not release the folder lock.</returns>
    private Diagnosis[]? ReviewAll()
    {
        try
        {
            using FileStream? folderLock = folder.WaitForLock();
            if (folderLock is null)
                return null;

            DateTime takenAt = folder.ReadLastTakenAt();
            if (takenAt != _lastTakenAt)
                _settled.Keys.ToList().ForEach(Forget);
            _lastTakenAt = takenAt;
            return [.. folder.ListNumbers().Where(number => number != own).SelectMany(ReviewOne)];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [new($"the state directories of the other replicas cannot be listed: {error.Message}")];
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "The fault is reported. On a timer's thread, it would end the process.")]
    private Diagnosis[] ReviewOne(int number)
    {
        try
        {
            if (_drains.GetValueOrDefault(number) is { HasEnded: false } running)
                return running.Problems is [_, ..] problems ? problems : FindSettled(number);

            _drains.Remove(number, out DirectoryDrain? ended);
            if (folder.IsInUse(number))
                OnInUse(number);
            else if (ended?.Remedy is { } remedy)
                OnDrained(number, remedy);
            else if (!_settled.TryGetValue(number, out Diagnosis? problem) || problem is not null)
                OnUnused(number);
            return FindSettled(number);
        }
        catch (Exception error)
        {
            return [new($"the state directory '{folder.PathOf(number)}' of another replica cannot be drained: {error.Message}")];
        }
    }

    private Diagnosis[] FindSettled(int number) => _settled.GetValueOrDefault(number) is { } problem ? [problem] : [];

    // Replicas would otherwise take turns to drain a directory that has only failed messages.
    private void OnInUse(int number)
    {
        if (!folder.HasDrainMark(number))
            Forget(number);
        else if (!_settled.ContainsKey(number))
            _reviewsLeft.Remove(number);
    }

    private void Forget(int number)
    {
        _settled.Remove(number);
        _reviewsLeft.Remove(number);
    }

    private void OnDrained(int number, string remedy)
    {
        _settled[number] = DescribeRemainder(number, remedy);
        _reviewsLeft[number] = ReviewsUntilRetry;
    }

    private void OnUnused(int number)
    {
        _reviewsLeft[number] = _reviewsLeft.GetValueOrDefault(number, UnusedReviews) - 1;
        if (_reviewsLeft[number] > 0)
            return;
        if (FindTopic(number) is null)
        {
            _settled[number] = null;
            return;
        }

        _drains[number] = drain(number);
        _reviewsLeft.Remove(number);
    }

    private Diagnosis? DescribeRemainder(int number, string remedy) => FindTopic(number) is { } topic
        ? new($"no replica uses the state directory '{folder.PathOf(number)}', which still has durable messages, such as one on '{topic}'", remedy)
        : null;

    /// <summary>The topic of a message that is waiting or has failed; null if there is none.</summary>
    private string? FindTopic(int number)
    {
        string directory = folder.PathOf(number);
        using FileStream directoryLock = PeerState.Lock(directory);
        IEnumerable<byte[]> heads = DocumentFile.ReadQueueHeads(Path.Combine(directory, SqliteDocumentStorage.FileName), warn);
        return heads.Select(head => UnfinishedRows.ReadTopic(head)).OfType<string>().FirstOrDefault();
    }
}
