using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.Dashboard.Display;

namespace PeerPigeon.Dashboard.Queue;

/// <summary>Selects this peer's durable messages for the list, and for the actions on all that have failed.</summary>
/// <param name="Search">A part of the topic or the id.</param>
internal sealed record MessageFilter(QueueDepth? Addressee = null, QueueState? State = null, string Search = "")
{
    private const int Batch = 1_000;

    private static readonly QueueState[] FailedStates = [QueueState.Dead, QueueState.Rejected, QueueState.Expired];

    /// <inheritdoc cref="QueueQuery.Since" />
    public DateTimeOffset? Since { get; init; }

    /// <inheritdoc cref="QueueQuery.Until" />
    public DateTimeOffset? Until { get; init; }

    public To? To => Addressee is null ? default(To?) : SelectorOf(Addressee);

    /// <summary>Completes "messages".</summary>
    public string Description =>
        (Addressee is null ? "" : $" to {(To == Actors.To.Subscribers ? "all subscribers" : LabelOf(Addressee.Member))}")
        + (State is { } state ? $" with the state {state.ToText()}" : "")
        + (Search.Length > 0 ? $" with '{Search}' in the topic or id" : "")
        + (Since is { } since ? $" since {TimeInput.Format(since)}" : "")
        + (Until is { } until ? $" before {TimeInput.Format(until)}" : "");

    // An outbox knows only the name of a member to which this peer has not sent yet.
    public static To SelectorOf(QueueDepth addressee)
    {
        if (addressee.Id is { } id)
            return Actors.To.Peer(id);
        To group = Actors.To.ParseGroup(addressee.Member);
        return group.Label == addressee.Member ? group : Actors.To.Name(addressee.Member);
    }

    public static string LabelOf(string addressee) => addressee switch
    {
        _ when addressee == Actors.To.Subscribers.Label => "subscribers not selected yet",
        _ when addressee == Actors.To.Any.Label => "any member",
        _ => addressee,
    };

    /// <summary>The matching messages, oldest first.</summary>
    /// <param name="wanted">How many the caller will take.</param>
    public async IAsyncEnumerable<QueuedMessage> ListAsync(
        IMeshQueue queue, string? after, int wanted, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        int limit = Search.Length > 0 ? Batch : Math.Min(wanted, Batch);
        QueueQuery query = new() { To = To, State = State, Since = Since, Until = Until, After = after, Limit = limit };
        while (await queue.ListAsync(query, cancellationToken) is [.., var last] messages)
        {
            foreach (QueuedMessage message in messages.Where(Matches))
                yield return message;
            query = query with { After = last.MessageId };
        }
    }

    /// <summary>The matching messages that can be retried or purged, oldest first.</summary>
    /// <remarks>It asks for each state, because a backlog of waiting messages can be much larger.</remarks>
    public IAsyncEnumerable<QueuedMessage> FindFailedAsync(IMeshQueue queue) => FailedStates.Where(state => state == (State ?? state))
        .ToAsyncEnumerable()
        .SelectMany(state => (this with { State = state }).ListAsync(queue, after: null, int.MaxValue, CancellationToken.None))
        .Where(message => message.HasContent)
        .OrderBy(message => message.EnqueuedAt);

    private bool Matches(QueuedMessage message) => ((string?[])[message.Topic, message.MessageId, message.ParentId])
        .Any(text => text?.Contains(Search, StringComparison.OrdinalIgnoreCase) == true);
}
