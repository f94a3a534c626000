using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>The ways to send or store a value.</summary>
internal enum Feature
{
    Broadcast, Direct, Binary, File, Record, Topic, Group, Request, RequestToAll, ByteStream, Durable, Work, Document, Update, Map, Set,
}

/// <summary>A unique value, with the state of its sender at the moment of the call, and what has become of it.</summary>
internal sealed class Mark(int number, Feature feature, Application sender, DateTimeOffset sentAt)
{
    public Feature Feature => feature;

    public Application Sender => sender;

    public DateTimeOffset SentAt => sentAt;

    public NetworkName Home { get; } = sender.Home;

    public string Text => $"{Home}~{number}~";

    /// <summary>The sender's <see cref="Application.Prohibition"/>.</summary>
    public object? Prohibition { get; } = sender.Prohibition;

    /// <summary>Whether the call permits "global", provided that fallback is allowed.</summary>
    public bool MayEnterGlobal { get; set; }

    /// <summary>The network in which it has appeared first.</summary>
    public NetworkName? Network { get; set; }

    public HashSet<Application> SeenBy { get; } = [];

    public bool ReachedAnotherPeer => SeenBy.Any(other => other.Name != sender.Name);

    /// <summary>The links that have accepted a broadcast or binary message.</summary>
    public MeshPeer[] Links { get; set; } = [];

    public bool HasReturned { get; set; }

    public bool IsAccepted { get; set; }

    /// <summary>Whether the application has tried to delete it.</summary>
    public bool IsDeleted { get; set; }

    public string? MessageId { get; set; }

    public override string ToString() => $"{feature} {Text} of {sender} at {sentAt:mm:ss.fff}";
}
