using System.Buffers;
using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;

namespace PeerPigeon.Protocol;

/// <summary>The data that a peer needs to find a managed network, and the name that it has there.</summary>
/// <param name="Network">The name that the operator chose.</param>
/// <param name="Root">The id of the recovery key.</param>
/// <param name="Meeting">The meeting secret.</param>
/// <param name="Hubs">The hubs; none for a network that uses only LAN discovery.</param>
internal sealed record NetworkProfile(NetworkName Network, PeerId Root, ReadOnlyMemory<byte> Meeting, ImmutableArray<Uri> Hubs, string Name)
{
    public static bool IsHub(Uri hub) => hub is { IsAbsoluteUri: true, Scheme: "ws" or "wss" or "http" or "https" };
}

/// <summary>The text that lets one peer join a managed network. It has no message key.</summary>
/// <param name="Profile">The network, and the newcomer's name.</param>
/// <param name="Issuer">The admin that accepts it.</param>
/// <param name="Statement">Its entry in the roster.</param>
/// <param name="Secret">Known only to the issuer and the holder.</param>
/// <param name="Expires">In Unix milliseconds. The issuer's clock decides.</param>
internal sealed record Invitation(NetworkProfile Profile, PeerId Issuer, StatementId Statement, ReadOnlyMemory<byte> Secret, long Expires)
{
    public const int SecretBytes = 32, MaxLength = 65_536;

    private const string Word = "pigeon-invitation-", Prefix = Word + "1.";
    private const string Remedy = "ask an admin for the output of `pigeon invite`";
    private const int CheckBytes = 4, MaxHubs = 32, MaxTextBytes = 1024;

    /// <summary>Parses an invitation. White space is ignored, because mail programs and terminals break long lines.</summary>
    /// <param name="text">What <see cref="ToText"/> wrote.</param>
    /// <param name="error">What is wrong. It never quotes the text.</param>
    public static bool TryParse(string? text, [NotNullWhen(true)] out Invitation? invitation, [NotNullWhen(false)] out string? error)
    {
        invitation = null;
        string line = text is { Length: <= MaxLength } ? string.Concat(text.Where(c => !char.IsWhiteSpace(c) && c is not ('\uFEFF' or '"'))) : "";
        if (text?.Length > MaxLength)
            error = $"an invitation has at most {MaxLength} characters, and this text has {text.Length}; {Remedy}";
        else if (!line.StartsWith(Word, StringComparison.Ordinal))
            error = $"the text is not an invitation, which begins with '{Word}'; {Remedy}";
        else if (!line.StartsWith(Prefix, StringComparison.Ordinal))
            error = "the invitation is damaged, or from a later version; copy it again, or upgrade this peer";
        else
            error = (invitation = Read(line.AsSpan(Prefix.Length))) is null ? "the invitation was changed, or is incomplete; copy all of it again" : null;
        return invitation is not null;
    }

    /// <summary>Proves that a newcomer holds the invitation, without revealing its secret.</summary>
    public static byte[] Prove(ReadOnlySpan<byte> secret, PeerId root, PeerId newcomer) =>
        HMACSHA256.HashData(secret, RosterSigning.Bytes($"newcomer {newcomer.ToLowerCase()}", root, []));

    public string ToText()
    {
        var output = new ArrayBufferWriter<byte>();
        output.WriteText(Profile.Network.Value);
        output.WritePeer(Profile.Root);
        output.Write(Profile.Meeting.Span);
        output.WriteNumber(Math.Min(Profile.Hubs.Length, MaxHubs));
        foreach (Uri hub in Profile.Hubs.Take(MaxHubs))
            output.WriteText(hub.AbsoluteUri);
        output.WriteText(Profile.Name);
        output.WritePeer(Issuer);
        Statement.Write(output);
        output.Write(Secret.Span);
        output.WriteNumber(Expires);
        output.Write(SHA256.HashData(output.WrittenSpan).AsSpan(0, CheckBytes));
        return Prefix + Base64Url.EncodeToString(output.WrittenSpan);
    }

    /// <summary>A description without the secrets.</summary>
    public override string ToString() => $"invitation {Statement}";

    private static Invitation? Read(ReadOnlySpan<char> text)
    {
        byte[] bytes = Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : [];
        if (bytes.Length < CheckBytes || !SHA256.HashData(bytes.AsSpan(..^CheckBytes)).AsSpan().StartsWith(bytes.AsSpan(^CheckBytes)))
            return null;
        var fields = new BinaryFieldReader(bytes);
        bool isValid = NetworkName.TryParse(fields.ReadText(MaxTextBytes), out NetworkName network, out _) && !network.IsGlobal;
        PeerId root = fields.ReadPeer();
        ReadOnlyMemory<byte> meeting = fields.ReadBytes(SecretBytes);
        var hubs = new Uri[fields.ReadNumber(MaxHubs)];
        for (var i = 0; i < hubs.Length; i++)
            isValid &= Uri.TryCreate(fields.ReadText(MaxLength), UriKind.Absolute, out hubs[i]!) && NetworkProfile.IsHub(hubs[i]);
        NetworkProfile profile = new(network, root, meeting, [.. hubs], fields.ReadText(RosterNames.MaxBytes));
        Invitation invitation = new(profile, fields.ReadPeer(), StatementId.Read(ref fields), fields.ReadBytes(SecretBytes), fields.ReadNumber());
        return isValid && !fields.HasFailed && RosterNames.ValidateName(profile.Name) is null ? invitation : null;
    }
}
