using System.Buffers;

namespace PeerPigeon.Protocol;

/// <summary>The syntax of member names and roles in a managed network. A name has to be safe to insert into a topic and a bucket name.</summary>
internal static class RosterNames
{
    public const string Admin = "admin";
    public const int MaxRoles = 16, MaxBytes = 4 * Labels.MaxNameLength;

    private const string Reserved = ".*>{},=:";

    private static readonly SearchValues<char> ReservedCharacters = SearchValues.Create(Reserved);

    /// <summary>Returns why the text is not a member name, or null if it is one.</summary>
    public static string? ValidateName(string? name) => Labels.ValidateName(name) ?? (name.AsSpan().ContainsAny(ReservedCharacters)
        ? $"member name {Labels.Quote(name!)} contains one of {Reserved} ; in a managed network a name is one token of a topic, such as 'shop-31'"
        : null);

    /// <summary>Returns why the text is not a role, or null if it is one.</summary>
    public static string? ValidateRole(string? role) =>
        string.IsNullOrEmpty(role) || role.Length > Labels.MaxNameLength || !Labels.IsPrintable(role, allowsSpaces: false)
            || role.AsSpan().ContainsAny(ReservedCharacters)
            ? $"role {Labels.Quote(role ?? "")} must have 1 to {Labels.MaxNameLength} characters without white space or {Reserved} , such as 'shop'"
            : null;

    public static bool IsNormal(string text) => ValidateRole(text) is null && Labels.NormalizeName(text) == text;
}
