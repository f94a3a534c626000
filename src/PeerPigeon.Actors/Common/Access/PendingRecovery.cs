using System.Collections.Immutable;
using System.Security.Cryptography;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>The content of <c>recovery.pending</c>: removals that the recovery key signs once the roster has been compared.</summary>
/// <param name="Admins">The admins to remove.</param>
internal sealed record PendingRecovery(IPeerKey Key, ImmutableArray<PeerId> Admins)
{
    private const int Version = 1;

    /// <exception cref="InvalidDataException">It is damaged, or from a later version.</exception>
    public static PendingRecovery Parse(string text)
    {
        try
        {
            var json = JObject.Parse(text);
            return (int?)json["version"] == Version && json["remove"] is JArray admins && (string?)json["key"] is { } key
                ? new(EcdsaPeerKey.Import(Convert.FromBase64String(key)), [.. admins.Select(admin => PeerId.Parse((string?)admin ?? ""))])
                : throw new FormatException("it has another version, or lacks a field");
        }
        catch (Exception error) when (error is JsonException or FormatException or ArgumentException or OverflowException or CryptographicException)
        {
            throw new InvalidDataException(
                $"{RosterFiles.RecoveryName} in the state directory cannot be read; delete it, and run `pigeon recover` again", error);
        }
    }

    public string ToJson() => new JObject
    {
        ["version"] = Version,
        ["remove"] = new JArray(Admins.Select(admin => admin.ToString())),
        ["key"] = Convert.ToBase64String(((EcdsaPeerKey)Key).Export()),
    }.ToString(Formatting.Indented);

    /// <summary>A description without the key.</summary>
    public override string ToString() => $"removal of {string.Join(", ", Admins)}";
}
