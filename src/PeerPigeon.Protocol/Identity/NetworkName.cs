using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace PeerPigeon.Protocol;

/// <summary>The name of a network: 1 to 64 UTF-16 units, no control characters, no <c>:</c>, compared ordinally.</summary>
/// <remarks>
/// The default value is <see cref="Global"/>, which is also what a missing <c>networkName</c> means on the wire. Names are compared by
/// <see cref="WireName"/>, as hubs and peers compare them.
/// </remarks>
[JsonConverter(typeof(NetworkNameConverter))]
[Newtonsoft.Json.JsonConverter(typeof(IdentityTextConverter))]
public readonly struct NetworkName : IEquatable<NetworkName>, IEquatable<string>, IComparable<NetworkName>
{
    /// <summary>The longest name, in UTF-16 units.</summary>
    public const int MaxLength = 64;

    private const string GlobalValue = "global";

    private readonly string? _value;
    private readonly string? _wireName;

    private NetworkName(string value, string? wireName = null)
    {
        _value = value;
        _wireName = wireName;
    }

    /// <summary>The shared global network, to which peers of other networks fall back.</summary>
    public static NetworkName Global => default;

    /// <summary>The reserved network in which PeerPigeon 1.1.3 hubs connect to each other. Peers cannot join it.</summary>
    public static NetworkName HubMesh { get; } = new("pigeonhub-mesh");

    /// <summary>The name as the user specified it.</summary>
    public string Value => _value ?? GlobalValue;

    /// <summary>The name by which hubs and other peers know the network. It differs from <see cref="Value"/> for a private one.</summary>
    public string WireName => _wireName ?? Value;

    /// <summary>Whether this is the shared network.</summary>
    public bool IsGlobal => WireName == GlobalValue;

    /// <summary>Whether the network is private, so that its wire name differs from <see cref="Value"/>.</summary>
    public bool IsPrivate => _wireName is not null;

    /// <summary>Returns a name with the same <see cref="Value"/> and a different wire name.</summary>
    /// <exception cref="FormatException"><paramref name="wireName"/> is not a network name.</exception>
    public NetworkName KnownAs(string wireName) => new(Value, Parse(wireName).Value);

    /// <summary>Parses a name; null and the empty string mean <see cref="Global"/>, as in 1.1.3.</summary>
    /// <param name="text">The text to parse.</param>
    /// <param name="name">The parsed name, or <see cref="Global"/> on failure.</param>
    /// <param name="error">The error message; null on success.</param>
    public static bool TryParse(string? text, out NetworkName name, [NotNullWhen(false)] out string? error)
    {
        name = default;
        error = null;
        if (string.IsNullOrEmpty(text) || text == GlobalValue)
            return true;
        if (text.Length > MaxLength)
            error = $"network name of {text.Length} characters exceeds {MaxLength}; shorten it";
        else if (text.Contains(':', StringComparison.Ordinal))
            error = $"network name '{text}' contains ':', which separates network and key in DHT keys; remove it";
        else if (text.AsSpan().IndexOfAnyInRange('\0', '\u001f') >= 0 || text.AsSpan().IndexOfAnyInRange('\u007f', '\u009f') >= 0)
            error = "network name contains a control character; remove it";
        else if (!IsWellFormed(text))
            error = "network name contains half of a surrogate pair; remove it";
        else
            name = new(text);
        return error is null;
    }

    /// <summary>Parses a name; null and the empty string mean <see cref="Global"/>.</summary>
    /// <exception cref="FormatException">The text is not a network name; the message says why.</exception>
    public static NetworkName Parse(string? text) =>
        TryParse(text, out NetworkName name, out string? error) ? name : throw new FormatException(error);

    /// <inheritdoc />
    public override string ToString() => Value;

    /// <inheritdoc />
    public bool Equals(NetworkName other) => string.Equals(WireName, other.WireName, StringComparison.Ordinal);

    /// <inheritdoc />
    bool IEquatable<string>.Equals(string? other) => string.Equals(Value, other, StringComparison.Ordinal);

    /// <inheritdoc />
    public override bool Equals([NotNullWhen(true)] object? obj) => obj is NetworkName other && Equals(other);

    /// <inheritdoc />
    public override int GetHashCode() => WireName.GetHashCode(StringComparison.Ordinal);

    /// <inheritdoc />
    public int CompareTo(NetworkName other) => string.CompareOrdinal(WireName, other.WireName);

    /// <summary>Ordinal equality.</summary>
    public static bool operator ==(NetworkName left, NetworkName right) => left.Equals(right);

    /// <summary>Ordinal inequality.</summary>
    public static bool operator !=(NetworkName left, NetworkName right) => !left.Equals(right);

    /// <summary>Whether the text equals <see cref="Value"/>, compared ordinally.</summary>
    /// <remarks>
    /// A private network matches the name that the user specified. A parameter of type <c>string</c> would make comparisons with
    /// <c>null</c> and <c>default</c> ambiguous. An interface that names also implement ranks below the operator for two names.
    /// </remarks>
    public static bool operator ==(NetworkName? left, IEquatable<string>? right) => right?.Equals(left?.Value) ?? left is null;

    /// <summary>Whether the text differs from <see cref="Value"/>, compared ordinally.</summary>
    public static bool operator !=(NetworkName? left, IEquatable<string>? right) => !(left == right);

    /// <summary>Whether the text equals <see cref="Value"/>, compared ordinally.</summary>
    public static bool operator ==(IEquatable<string>? left, NetworkName? right) => right == left;

    /// <summary>Whether the text differs from <see cref="Value"/>, compared ordinally.</summary>
    public static bool operator !=(IEquatable<string>? left, NetworkName? right) => !(right == left);

    /// <summary>Ordinal order.</summary>
    public static bool operator <(NetworkName left, NetworkName right) => left.CompareTo(right) < 0;

    /// <summary>Ordinal order.</summary>
    public static bool operator >(NetworkName left, NetworkName right) => left.CompareTo(right) > 0;

    /// <summary>Ordinal order.</summary>
    public static bool operator <=(NetworkName left, NetworkName right) => left.CompareTo(right) <= 0;

    /// <summary>Ordinal order.</summary>
    public static bool operator >=(NetworkName left, NetworkName right) => left.CompareTo(right) >= 0;

    // A lone surrogate cannot be encoded in UTF-8, so two different names could become equal on the wire.
    internal static bool IsWellFormed(string text)
    {
        for (var i = 0; i < text.Length; i++)
        {
            if (char.IsHighSurrogate(text[i]) && i + 1 < text.Length && char.IsLowSurrogate(text[i + 1]))
                i++;
            else if (char.IsSurrogate(text[i]))
                return false;
        }

        return true;
    }
}
