using Akka.Actor;
using Akka.Event;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Records.DhtShardProtocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Group commit for one shard's store. Replies to writes wait for the commit that covers them, and one commit covers many writes.</summary>
/// <param name="shard">Receives <see cref="Committed"/> when a commit completes asynchronously.</param>
/// <param name="dht">Receives the replies.</param>
internal sealed class ShardCommits(IRecordStore store, IActorRef shard, IActorRef dht)
{
    // The keys that were written since the last commit began, and those of the running commit or of failed ones.
    private readonly HashSet<DhtKey> _changed = [], _committing = [];
    private List<Written> _uncommitted = [];
    private bool _isCommitting;

    /// <summary>Notes that a key has a new record, which is not durable until the next commit has succeeded.</summary>
    public void OnChanged(DhtKey key) => _changed.Add(key);

    public bool IsDurable(DhtKey key) => !_changed.Contains(key) && !_committing.Contains(key);

    /// <summary>Answers a write once it is durable.</summary>
    public void Add(Written written)
    {
        _uncommitted.Add(written);
        Flush();
    }

    /// <summary>Commits outstanding changes, including those that no caller waits for and those of failed commits.</summary>
    public void Flush()
    {
        if (!_isCommitting)
            Commit();
    }

    /// <summary>A commit has ended.</summary>
    public void OnCommitted(Committed committed)
    {
        _isCommitting = false;
        if (committed.Error is null)
            _committing.Clear();
        else
            dht.Tell(new NotDurable(committed.Error));
        foreach (Written written in committed.Covered)
            dht.Tell(committed.Error is null ? written : written with { Verdict = RecordVerdict.Full });
        if (_uncommitted.Count > 0)
            Commit();
    }

    private void Commit()
    {
        ValueTask<string?> commit = store.CommitAsync();
        List<Written> covered = _uncommitted;
        _uncommitted = [];
        _committing.UnionWith(_changed);
        _changed.Clear();
        if (commit.IsCompletedSuccessfully)
        {
            OnCommitted(new Committed(commit.Result, covered));
            return;
        }

        _isCommitting = true;
        commit.AsTask().PipeTo(
            shard, useConfigureAwait: true, success: error => new Committed(error, covered), failure: error => new Committed(error.Message, covered));
    }

    /// <summary>The result of a commit.</summary>
    /// <param name="Error">The error, or null on success.</param>
    /// <param name="Covered">The writes that waited for it.</param>
    internal sealed record Committed(string? Error, List<Written> Covered) : IDeadLetterSuppression;
}
