using System.Text.RegularExpressions;

namespace PeerPigeon.Actors.Common;

/// <summary>Makes the commands that a problem advises address its room. Without <c>--room</c>, they would act on the host's default mesh.</summary>
internal static partial class RoomAdvice
{
    public static MeshStatus.Problem For(string room, MeshStatus.Problem problem) =>
        problem with { Detail = For(room, problem.Detail), Remedy = For(room, problem.Remedy) };

    /// <param name="room">Null for a declared mesh.</param>
    public static string For(string? room, string advice) =>
        room is null ? advice : RemoteCommand().Replace(advice, command => $"{command.Value} {OptionOf(room)}");

    // The text may be pasted into any shell, and shells quote differently, so a name that needs more than plain quotes is left to the reader.
    private static string OptionOf(string room)
    {
        bool startsWithWord = char.IsLetterOrDigit(room[0]);
        if (startsWithWord && room.All(IsPlain))
            return $"--room {room}";
        bool isQuotable = startsWithWord && room.All(c => IsPlain(c) || c is ' ' or '#' or '(' or ')' or ',' or '&' or '@' or '+');
        return isQuotable ? $"--room \"{room}\"" : "--room NAME";
    }

    private static bool IsPlain(char c) => char.IsLetterOrDigit(c) || c is '-' or '_' or '.' or '/' or ':';

    // The verbs that call a peer's API, up to their subcommand. A command that is meant for another member's machine is left alone.
    [GeneratedRegex(
        @"\bpigeon (?>queue( (list|retry|release|discard|decrypt)\b)?|store [a-z-]+|(policy|servers) (show|set)"
        + @"|status|members|hubs|ping|repair|remove|roster)\b(?![^;,]*` at an admin)",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex RemoteCommand();
}
