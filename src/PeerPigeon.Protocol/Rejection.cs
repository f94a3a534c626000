namespace PeerPigeon.Protocol;

/// <summary>Why a decoder rejected its input. Each reason has a counter, so the list is closed and short.</summary>
internal enum RejectReason
{
    /// <summary>Nothing is wrong.</summary>
    None,

    /// <summary>The bytes are not UTF-8, or a text that must become UTF-8 holds half of a surrogate pair.</summary>
    NotUtf8,

    /// <summary>The text breaks the grammar of RFC 8259, or something follows the value.</summary>
    NotJson,

    /// <summary>An object was expected, but the value has another JSON type.</summary>
    NotAnObject,

    /// <summary>More bytes than the limit for this kind of message.</summary>
    TooLarge,

    /// <summary>Arrays and objects are nested deeper than the limit.</summary>
    TooDeep,

    /// <summary>An object has more fields, or a list more entries, than its limit.</summary>
    TooManyMembers,

    /// <summary>A known text is longer than its limit.</summary>
    StringTooLong,

    /// <summary>A gossip frame has passed more peers than the limit.</summary>
    PathTooLong,

    /// <summary>A known field occurs twice, so two parsers could read different values.</summary>
    DuplicateMember,

    /// <summary>A required field is absent, null or empty.</summary>
    MissingMember,

    /// <summary>A known field has the wrong JSON type.</summary>
    WrongType,

    /// <summary>A peer id is not 40 hexadecimal characters.</summary>
    BadPeerId,

    /// <summary>A network name breaks the rule of <see cref="NetworkName"/>.</summary>
    BadNetworkName,

    /// <summary>A number is not an integer, or not in its range, or has no finite value.</summary>
    BadNumber,

    /// <summary>A text has the right type and length and is still unusable: a URL, a token, a base64url value.</summary>
    BadValue,
}

/// <summary>The reason why a decoder rejected its input, for counters and logs.</summary>
/// <param name="Reason">The category.</param>
/// <param name="Detail">The field, the value's size and the limit; never payload text.</param>
internal readonly record struct Rejection(RejectReason Reason, string Detail)
{
    private readonly string? _detail = Detail;

    /// <summary>The field, the value's size and the limit; never payload text. Empty when nothing is wrong.</summary>
    public string Detail => _detail ?? "";

    /// <inheritdoc />
    public override string ToString() => $"{Reason}: {Detail}";
}
