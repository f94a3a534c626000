using System.Runtime.CompilerServices;
using System.Threading.Channels;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Finds the users who have a page in a room, at any replica.</summary>
/// <remarks>
/// A replica whose pages show presence asks all replicas for their users. It asks again when one announces a change or leaves, and periodically,
/// which repairs a lost announcement. Where no page shows presence, nothing is sent.
/// </remarks>
internal sealed class Presence(IPeerPigeonMesh mesh, Func<string[]> listOwnUsers, TimeProvider time)
{
    // A page that reloads is back before its absence is announced.
    private static readonly TimeSpan AnnounceDelay = TimeSpan.FromMilliseconds(500);

    // Each round transfers whole lists, so a crowded room pauses for longer.
    private static readonly TimeSpan PausePerUser = TimeSpan.FromMilliseconds(1);

    private static readonly TimeSpan RepairInterval = TimeSpan.FromSeconds(30), RetryDelay = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    // A replica that stops or is silent may still have its pages, or they are moving to another one.
    private static readonly TimeSpan AbsenceGrace = TimeSpan.FromSeconds(10);

    private readonly Channel<bool> _changed =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    private int _isAnnouncing;

    /// <summary>Reports that a user's first page has joined here, or the last one has left.</summary>
    public void Announce()
    {
        if (Interlocked.Exchange(ref _isAnnouncing, 1) == 0)
            _ = AnnounceAsync();
    }

    /// <summary>Receives the announcements of other replicas until the result is disposed.</summary>
    public IAsyncDisposable ListenToReplicas() => Replicas.Handle(mesh, GatewayTopics.UsersChanged, _ => _changed.Writer.TryWrite(true));

    /// <summary>Yields the users, and again whenever they may have changed.</summary>
    public async IAsyncEnumerable<SortedSet<string>> WatchAsync([EnumeratorCancellation] CancellationToken stop)
    {
        Dictionary<PeerId, Answer> answers = [];
        mesh.MemberLeft += OnMemberLeft;
        try
        {
            while (true)
            {
                Task<(Dictionary<PeerId, Answer>, bool)> asking = AskAsync(answers, stop);

                // A replica that has crashed must not delay the users of this one.
                while (await IsSlowAsync(asking, stop))
                    yield return UsersOf(answers);
                (answers, bool isComplete) = await asking;
                SortedSet<string> users = UsersOf(answers);
                yield return users;
                await Task.Delay(users.Count * PausePerUser, time, stop);
                await WaitForChangeAsync(isComplete ? RepairInterval : RetryDelay, stop);
            }
        }
        finally
        {
            mesh.MemberLeft -= OnMemberLeft;
        }

        void OnMemberLeft(object? sender, MemberLeft member)
        {
            if (answers.ContainsKey(member.PeerId))
                _changed.Writer.TryWrite(true);
        }
    }

    private async Task<bool> IsSlowAsync(Task asking, CancellationToken stop)
    {
        await asking.WaitAsync(AnnounceDelay, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.ThrowIfCancellationRequested();
        return !asking.IsCompleted;
    }

    private SortedSet<string> UsersOf(Dictionary<PeerId, Answer> others) =>
        new(others.Values.SelectMany(answer => answer.Users).Concat(listOwnUsers()), StringComparer.Ordinal);

    private async Task AnnounceAsync()
    {
        await Task.Delay(AnnounceDelay, time);
        Volatile.Write(ref _isAnnouncing, 0);
        _changed.Writer.TryWrite(true);
        try
        {
            await Replicas.AskAsync<bool>(mesh, GatewayTopics.UsersChanged, "", AnswerTimeout, CancellationToken.None);
        }
        catch (MeshException)
        {
            // The other replicas find the change when they next ask.
        }
    }

    private async Task<(Dictionary<PeerId, Answer> Answers, bool IsComplete)> AskAsync(Dictionary<PeerId, Answer> former, CancellationToken stop)
    {
        long askedAt = time.GetTimestamp();
        List<MemberReply<string[]>>? replies = await TryAskAsync(stop);
        Dictionary<PeerId, Answer> answers = [];
        foreach (MemberReply<string[]> reply in replies ?? [])
        {
            if (reply.From != mesh.PeerId && reply is { Error: null, Value: { } users })
                answers[reply.From] = new([.. users.OfType<string>()]);
        }

        bool isComplete = replies?.TrueForAll(reply => reply.Error is null) == true;
        foreach ((PeerId replica, Answer last) in former)
        {
            long absentSince = last.AbsentSince ?? askedAt;
            if (answers.ContainsKey(replica) || time.GetElapsedTime(absentSince) >= AbsenceGrace)
                continue;
            answers[replica] = last with { AbsentSince = absentSince };
            isComplete = false;
        }

        return (answers, isComplete);
    }

    /// <returns>Null if the members are not known.</returns>
    private async Task<List<MemberReply<string[]>>?> TryAskAsync(CancellationToken stop)
    {
        try
        {
            return await Replicas.AskAsync<string[]>(mesh, GatewayTopics.Users, "", AnswerTimeout, stop);
        }
        catch (MeshException)
        {
            return null;
        }
    }

    private async Task WaitForChangeAsync(TimeSpan timeout, CancellationToken stop)
    {
        await using ITimer timer = time.CreateTimer(_ => _changed.Writer.TryWrite(true), null, timeout, Timeout.InfiniteTimeSpan);
        await _changed.Reader.ReadAsync(stop);
    }

    private sealed record Answer(string[] Users, long? AbsentSince = null);
}
