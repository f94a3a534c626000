using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>The validated and normalized name of a bucket.</summary>
internal sealed record BucketName
{
    public const string Wildcard = "*";

    public const ulong DefaultId = 0;

    private const int MaxLength = 64;

    private BucketName(string value) => Value = value;

    public static BucketName Default { get; } = new("default");

    public string Value { get; }

    public bool IsDefault => Value == Default.Value;

    /// <exception cref="MeshException">The text is not a bucket name.</exception>
    public static BucketName Parse(string name) =>
        Validate(name) is { } error ? throw new MeshException(MeshErrors.BadKey, error) : new(Labels.NormalizeName(name));

    /// <summary>Returns why the text is not a bucket name, or null if it is one.</summary>
    public static string? Validate(string? name) =>
        string.IsNullOrEmpty(name) ? $"the bucket name is empty; use 1 to {MaxLength} characters, such as 'prices'"
        : Labels.NormalizeName(name).Length > MaxLength
            ? $"bucket name {Labels.Quote(name)} has {name.Length} characters, and the limit is {MaxLength}; shorten it"
        : !Labels.IsPrintable(name, allowsSpaces: false) || name.AsSpan().ContainsAny("*,=:")
            ? $"bucket name {Labels.Quote(name)} contains white space, an invisible character or one of * , = : ; use '-' instead"
        : null;

    /// <summary>The id by which members know the bucket. In a private network it is a keyed hash, which a key rotation does not change.</summary>
    public ulong IdIn(NetworkCipher? cipher)
    {
        if (IsDefault)
            return DefaultId;
        string text = $"bucket\n{Value}";
        return Math.Max(BinaryPrimitives.ReadUInt64BigEndian(cipher?.NameOf(text) ?? SHA256.HashData(Encoding.UTF8.GetBytes(text))) >> 16, 1);
    }

    public override string ToString() => Value;
}
