namespace PeerPigeon.StoredState.Tests;

internal sealed record Note(string Text, string Tenant = "");

internal sealed record Order(int Number);

internal sealed record Price(string Item, decimal Amount, long Serial, DateTimeOffset Since);

/// <summary>What the program that wrote a sample has noted beside it.</summary>
/// <param name="Ids">Peer ids by name, and some keys and invitations.</param>
/// <param name="Messages">The ids of messages and outbox rows, by their text.</param>
internal sealed record Facts(DateTimeOffset Written, Dictionary<string, string> Ids, Dictionary<string, string> Messages);
