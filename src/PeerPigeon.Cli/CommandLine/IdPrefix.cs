using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>Decides whether a word that the user typed means a member's name or the start of an id.</summary>
/// <remarks>A name such as <c>db</c> or <c>0042</c> is hexadecimal too. While its member is away, it must not select another one.</remarks>
internal static class IdPrefix
{
    /// <summary>The shortest prefix in a network whose members have no names.</summary>
    public const int MinLength = 4;

    /// <summary>The shortest prefix otherwise. It is the length in which ids are displayed.</summary>
    public const int MinLengthBesideNames = 8;

    public static bool IsPossible(string text) => text.Length is >= MinLength and <= PeerId.TextLength && text.All(char.IsAsciiHexDigit);

    /// <param name="text">A name or a prefix.</param>
    /// <param name="named">The members that have this name.</param>
    /// <param name="ids">All known peers.</param>
    /// <param name="areNamesUsed">Whether this peer or any member has a name.</param>
    /// <returns>Null if nothing matches.</returns>
    /// <exception cref="MeshException">Several peers match, or the prefix is too short.</exception>
    public static PeerId? Resolve(string text, IReadOnlyCollection<PeerId> named, IEnumerable<PeerId> ids, bool areNamesUsed)
    {
        PeerId[] prefixed = [.. ids.Where(id => id.ToString().StartsWith(text, StringComparison.OrdinalIgnoreCase)).Distinct()];
        if (named.Count > 0)
        {
            // A member must not capture another one's messages by taking a prefix of its id as a name.
            PeerId[] all = [.. named.Union(IsPossible(text) ? prefixed : [])];
            return all is [PeerId only] ? only : throw MemberNames.Ambiguous(text, all);
        }

        int minLength = areNamesUsed ? MinLengthBesideNames : MinLength;
        return prefixed switch
        {
            [] => null,
            [PeerId one] when text.Length >= minLength => one,
            [PeerId one] => throw new MeshException(
                MeshErrors.UnknownPeer,
                $"no current member is named '{text}', and an id prefix needs {minLength} characters; if you mean {one.ToShortString()}, write that"),
            _ => throw new MeshException(MeshErrors.UnknownPeer, $"{prefixed.Length} peers have ids that begin with '{text}'; give more characters"),
        };
    }
}
