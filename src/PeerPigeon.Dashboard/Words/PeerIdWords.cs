using PeerPigeon.AspNetCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Words;

/// <summary>Formats the error message for an invalid peer id that a user typed.</summary>
internal static class PeerIdWords
{
    /// <summary>The error message. Call it only for invalid input.</summary>
    public static string Fault(string typed)
    {
        string length = StatusWords.Count(typed.Length, "character");
        return $"'{Printable.Brief(typed)}' is not a peer id: it has {length}, an id has {PeerId.TextLength}, all hexadecimal.";
    }
}
