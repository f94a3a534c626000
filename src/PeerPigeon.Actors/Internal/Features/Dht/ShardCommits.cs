using Akka.Actor;
using PeerPigeon.Core;
using static PeerPigeon.Actors.DhtShardProtocol;

namespace PeerPigeon.Actors;

/// <summary>Group commit for one shard's store. Replies to writes wait for the commit that covers them, and one commit covers many writes.</summary>
/// <param name="store">The store.</param>
/// <param name="shard">Receives <see cref="Committed"/> when a commit completes asynchronously.</param>
/// <param name="dht">Gets the answers.</param>
internal sealed class ShardCommits(IRecordStore store, IActorRef shard, IActorRef dht)
{
    private List<Written> _uncommitted = [];
    private bool _isCommitting;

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
        if (committed.Error is not null)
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
        if (commit.IsCompletedSuccessfully)
        {
            OnCommitted(new(commit.Result, covered));
            return;
        }

        _isCommitting = true;
        commit.AsTask().PipeTo(
            shard, useConfigureAwait: true, success: error => new Committed(error, covered), failure: error => new Committed(error.Message, covered));
    }

    /// <summary>The result of a commit.</summary>
    /// <param name="Error">The error, or null on success.</param>
    /// <param name="Covered">The writes that waited for it.</param>
    internal sealed record Committed(string? Error, List<Written> Covered);
}
