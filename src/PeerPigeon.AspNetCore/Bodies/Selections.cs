namespace PeerPigeon.AspNetCore;

/// <summary>The fields that select members. At most one is given.</summary>
internal interface ISelection
{
    string? To { get; }

    string? Tag { get; }

    string? Role { get; }
}

/// <summary>The fields that select durable messages by their addressee or their sender. At most one is given.</summary>
internal interface IMessageSelection : ISelection
{
    bool AnyWorker { get; }

    string? Subscriber { get; }

    bool Subscribers { get; }

    string? From { get; }

    long? Since { get; }

    long? Until { get; }
}

/// <summary>The fields that select failed messages.</summary>
internal interface IFailedSelection : IMessageSelection
{
    string? MessageId { get; }

    bool All { get; }

    string? State { get; }

    string? Topic { get; }
}
