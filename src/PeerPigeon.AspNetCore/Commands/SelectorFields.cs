using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// Refuses misspellings of some optional fields. Other unknown fields are ignored, but without one of these a call would reach the wrong members,
/// change the wrong data, or confirm what has not happened.
/// </summary>
internal static class SelectorFields
{
    // Other common names for each selector, including the one in this API's output.
    private static readonly Dictionary<string, string[]> Synonyms = new(StringComparer.Ordinal)
    {
        ["to"] = ["name", "toname", "toid", "peer", "peerid", "topeer", "member", "recipient", "receiver", "target", "targetpeerid", "dest",
            "destination", "tag", "too", "ot"],
        ["group"] = ["groupid", "groupname", "queue", "queuegroup"],
        ["owner"] = ["ownerid", "ownername"],
        ["bucket"] = [],
        ["default"] = [],
        ["copies"] = ["copy"],
        ["remove"] = ["delete"],
        ["space"] = [],
        ["ifVersion"] = [],
        ["homeOnly"] = ["onlyhome"],
        ["requireEncryption"] = ["requireencrypted", "encryptionrequired"],
        ["readers"] = ["readerid"],
        ["dedupKey"] = ["dedupekey", "deduplicationkey"],
        ["notBefore"] = ["delay", "delayms", "delayseconds", "dueat", "runat", "deliverat"],
        ["orderingKey"] = ["orderkey", "partitionkey"],
        ["acceptDurable"] = ["durable"],
        ["subscriber"] = ["subscribername", "consumer", "consumergroup"],
    };

    /// <summary>If the command lacks the field <paramref name="selector"/>, refuses a field that seems to stand for it.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static CommandFields WithoutLookalikeOf(this CommandFields fields, string selector) =>
        !fields.Has(selector) && fields.FindLookalike(selector) is { } name
            ? throw Bad($"'{Printable.Brief(name)}' is not a field of this call; write '{selector}', or remove it")
            : fields;

    /// <summary>The flag <c>requireEncryption</c> of a message.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static bool RequiresEncryption(this CommandFields fields) =>
        fields.WithoutLookalikeOf("requireEncryption").OptionalFlag("requireEncryption");

    /// <summary>Refuses an addressee in a broadcast.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static CommandFields WithoutAddressee(this CommandFields fields) =>
        fields.WithoutSubscribers().Find("to") is { } name
            ? throw Bad($"'{Printable.Brief(name)}' does not limit who receives this message; remove it, or use dm to address a member")
            : fields;

    /// <summary>Refuses subscribers as the addressee of a message that is not durable.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static CommandFields WithoutSubscribers(this CommandFields fields) =>
        fields.FindSubscribers() is { } name
            ? throw Bad($"only durable messages go to subscribers; remove '{name}', or use enqueue with \"subscribers\":true")
            : fields;

    /// <summary>The name of a field that selects durable subscribers, or null.</summary>
    public static string? FindSubscribers(this CommandFields fields) => Array.Find(["subscribers", "subscriber"], fields.Has);

    /// <summary>Refuses every field except the given ones and the envelope of a JSON Lines command.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadCommand"/>.</exception>
    public static CommandFields WithOnly(this CommandFields fields, IReadOnlyList<string> known) =>
        fields.Names.FirstOrDefault(name => name is not ("id" or "cmd") && !known.Contains(name)) is { } unknown
            ? throw Bad($"'{Printable.Brief(unknown)}' is not a field of this call; use only {string.Join(", ", known)}")
            : fields;

    /// <summary>The name of a field that seems to select the receivers of a message, or null.</summary>
    public static string? FindSelector(this CommandFields fields) => fields.Find("to") ?? fields.Find("group") ?? fields.FindSubscribers();

    private static string? Find(this CommandFields fields, string selector) => fields.Has(selector) ? selector : fields.FindLookalike(selector);

    private static string? FindLookalike(this CommandFields fields, string selector) =>
        fields.Names
            .Where(name => name is not ("id" or "cmd" or "content" or "topic" or "owned"))
            .FirstOrDefault(name => name != selector && Resembles(name, selector));

    private static bool Resembles(string name, string selector)
    {
        string letters = string.Concat(name.Where(char.IsLetter)).ToLowerInvariant(), meant = selector.ToLowerInvariant();
        return Array.Exists([meant, .. Synonyms[selector]], word => letters == word || letters == word + "s")
            || (meant.Length > 2 && letters.Length > 2 && letters[0] == meant[0] && NearName.Distance(letters, meant) <= MaxEdits(letters));

        // Two swapped letters count as two edits.
        int MaxEdits(string typed) => typed.Order().SequenceEqual(meant.Order()) ? 2 : 1;
    }

    private static MeshException Bad(string message) => new(MeshErrors.BadCommand, message);
}
