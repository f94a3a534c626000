using Akka.Actor;
using PeerPigeon.Actors;

namespace Lobby;

// Messages between the web server and the actors.

internal sealed record OpenRoom(string Name, string Owner, string[] Guests)
{
    public bool IsPrivate => Guests.Length > 0;

    public bool Admits(string user) => !IsPrivate || user == Owner || Guests.Contains(user, StringComparer.Ordinal);
}

internal sealed record FindRoom(string Name);

internal sealed record CloseRoom(string Name, string User);

internal sealed record Refused(string Reason);

/// <summary>The reply to <see cref="OpenRoom"/> and <see cref="FindRoom"/>. Only a private room has a key.</summary>
internal sealed record Room(OpenRoom Settings, string? Key, IActorRef Actor, IPeerPigeonMesh Mesh)
{
    public const string Policy = "room";
}

internal sealed record TabOpened(string Connection, string Player);

internal sealed record TabClosed(string Connection) : Akka.Event.IDeadLetterSuppression;

// Values in a room's network.

/// <summary>A publication on the topic "chat".</summary>
internal sealed record ChatLine(string Player, string Text);

/// <summary>A request on the topic "roll". The reply is a number from 1 to 6.</summary>
internal sealed record Roll(string Player);

/// <summary>The document "table", which only the room's actor can write.</summary>
internal sealed record Table(string[] Players, Dictionary<string, int> Scores);

internal static class Players
{
    /// <summary>Peers choose their own names, so they are marked to tell them from users who have signed in at the gateway.</summary>
    public static string OfPeer(string? name) => $"{name} (.NET)";

    /// <summary>Only the gateway, which sends through the room's own mesh, can speak for a user.</summary>
    public static string Of<T>(TopicMessage<T> message, Func<T, string> claimed, IPeerPigeonMesh room) =>
        message.From == room.PeerId ? claimed(message.Value) : OfPeer(message.FromName);
}
