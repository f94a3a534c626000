using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Internal.Base.State;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Storage;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>Finds durable messages in the directories of a <see cref="SharedStatePath"/> that no replica uses, as after scaling down.</summary>
/// <param name="folder">The shared folder.</param>
/// <param name="own">The number of this replica's directory.</param>
/// <param name="report">Receives the problems whenever they change.</param>
/// <param name="warn">Receives the damage that was found in a database.</param>
internal sealed class UnusedStateDirectories(SharedStatePath folder, int own, Action<string[]> report, Action<string> warn) : IDisposable
{
    /// <summary>A directory is read when two successive reviews have found it unused, so that a restart is not reported.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly HashSet<int> _unused = [];
    private readonly HashSet<int> _withoutMessages = [];
    private DateTime _lastTakenAt;
    private string[] _problems = [];
    private ITimer? _timer;
    private bool _isDisposed;

    public void Start(TimeProvider time) => _timer = time.CreateTimer(_ => Review(), state: null, TimeSpan.Zero, Interval);

    public void Review()
    {
        lock (_gate)
        {
            if (_isDisposed || FindProblems() is not { } problems || problems.SequenceEqual(_problems, StringComparer.Ordinal))
                return;
            _problems = problems;
            report(problems);
        }
    }

    /// <summary>Waits for a running review, which has other directories locked.</summary>
    public void Dispose()
    {
        _timer?.Dispose();
        lock (_gate)
            _isDisposed = true;
    }

    /// <returns>Null if another replica does not release the folder lock.</returns>
    private string[]? FindProblems()
    {
        try
        {
            using FileStream? folderLock = folder.WaitForLock();
            if (folderLock is null)
                return null;

            DateTime takenAt = folder.ReadLastTakenAt();
            if (takenAt != _lastTakenAt)
                _withoutMessages.Clear();
            _lastTakenAt = takenAt;
            return [.. folder.ListNumbers().Where(number => number != own).Select(FindProblem).OfType<string>()];
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return [$"the state directories of the other replicas cannot be listed: {error.Message}"];
        }
    }

    [SuppressMessage("Design", "CA1031", Justification = "The fault is reported. On a timer's thread, it would end the process.")]
    private string? FindProblem(int number)
    {
        string directory = folder.PathOf(number);
        try
        {
            if (folder.IsInUse(number))
            {
                _unused.Remove(number);
                _withoutMessages.Remove(number);
                return null;
            }

            bool isNewlyUnused = _unused.Add(number);
            if (isNewlyUnused || _withoutMessages.Contains(number))
                return null;

            using FileStream directoryLock = PeerState.Lock(directory);
            IEnumerable<byte[]> heads = DocumentFile.ReadQueueHeads(Path.Combine(directory, SqliteDocumentStorage.FileName), warn);
            if (heads.Select(head => UnfinishedRows.ReadTopic(head)).OfType<string>().FirstOrDefault() is { } topic)
            {
                return $"no replica uses the state directory '{directory}', in which durable messages wait or have failed, such as one on '{topic}'; "
                    + "run more replicas until they have finished, or delete the directory to discard them";
            }

            _withoutMessages.Add(number);
            return null;
        }
        catch (Exception error)
        {
            return $"the state directory '{directory}' of another replica cannot be checked for durable messages: {error.Message}";
        }
    }
}
