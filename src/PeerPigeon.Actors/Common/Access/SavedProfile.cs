using System.Buffers.Text;
using System.Collections.Immutable;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The content of <c>network.json</c>.</summary>
/// <param name="Invitation">The invitation, until it has been redeemed.</param>
internal sealed record SavedProfile(NetworkProfile Profile, Invitation? Invitation)
{
    private const int Version = 1;

    /// <inheritdoc cref="ManagedHubs.Reserve" />
    public ImmutableArray<Uri> Reserve { get; init; } = [];

    /// <exception cref="InvalidDataException">It is damaged, or from a later version.</exception>
    public static SavedProfile Parse(string text)
    {
        try
        {
            using JsonTextReader reader = new(new StringReader(text)) { DateParseHandling = DateParseHandling.None };
            var json = JObject.Load(reader);
            if ((int?)json["version"] != Version)
                throw new FormatException($"it has version {json["version"]}, and this build reads {Version}");
            NetworkProfile profile = new(
                NetworkName.Parse(Text(json["network"])), PeerId.Parse(Text(json["root"])), Base64Url.DecodeFromChars(Text(json["meeting"])),
                Hubs(json["hubs"]), Text(json["name"]));
            return profile.Meeting.Length == Invitation.SecretBytes
                ? new(profile, Invitation.TryParse((string?)json["invitation"], out Invitation? invitation, out _) ? invitation : null)
                {
                    Reserve = Hubs(json["reserve"]),
                }
                : throw new FormatException("its secret is incomplete");
        }
        catch (Exception error) when (error is JsonException or FormatException or ArgumentException or OverflowException)
        {
            throw new InvalidDataException(
                $"{RosterFiles.ProfileName} in the state directory cannot be read: {error.Message}; "
                + "restore it, or use a new directory and invitation",
                error);
        }

        static ImmutableArray<Uri> Hubs(JToken? list) => [.. (list ?? new JArray()).Select(hub => new Uri(Text(hub)))];

        static string Text(JToken? field) => (string?)field ?? throw new FormatException("a field is missing");
    }

    public string ToJson() => new JObject
    {
        ["version"] = Version,
        ["network"] = Profile.Network.Value,
        ["name"] = Profile.Name,
        ["root"] = Profile.Root.ToString(),
        ["meeting"] = Base64Url.EncodeToString(Profile.Meeting.Span),
        ["hubs"] = new JArray(Profile.Hubs.Select(hub => hub.AbsoluteUri)),
        ["reserve"] = new JArray(Reserve.Select(hub => hub.AbsoluteUri)),
        ["invitation"] = Invitation?.ToText(),
    }.ToString(Formatting.Indented);

    /// <summary>A description without the secrets.</summary>
    public override string ToString() => $"profile of '{Profile.Network}'";
}
