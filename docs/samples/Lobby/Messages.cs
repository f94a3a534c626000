namespace Lobby;

// Messages between the web server and the actors.

internal sealed record OpenRoom(string Name, string Owner, string[] Guests)
{
    public bool Admits(string user) => Guests.Length == 0 || user == Owner || Guests.Contains(user, StringComparer.Ordinal);
}

internal sealed record FindRoom(string Name);

internal sealed record CloseRoom(string Name, string User);

internal sealed record Refused(string Reason);

/// <summary>The reply to <see cref="OpenRoom"/> and <see cref="FindRoom"/>.</summary>
internal sealed record Room(OpenRoom Settings, string Key);

// Values in a room's network.

/// <summary>A request on the topic "say".</summary>
internal sealed record Say(string Text);

/// <summary>A request on the topic "history". The reply has the recent lines.</summary>
internal sealed record GetHistory;

/// <summary>A request on the topic "roll". The reply is a number from 1 to 6.</summary>
internal sealed record Roll;

/// <summary>A publication on the topic "chat". By its number, a page recognizes a line that the history had already.</summary>
internal sealed record ChatLine(long Number, string Player, string Text);

/// <summary>The document "table", which only the room's actor can write.</summary>
internal sealed record Table(string[] Peers, Dictionary<string, int> Scores);
