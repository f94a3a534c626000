using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace PeerPigeon.Hub.Tests;

/// <summary>Generates frames of every client message type, with values below, at and above each limit.</summary>
/// <param name="random">The random source, which determines all frames.</param>
/// <param name="self">The sender's id.</param>
/// <param name="other">The id of another peer in the sender's network.</param>
/// <param name="limits">The limits of the hub.</param>
internal sealed class OddFrames(Random random, string self, string other, HubLimits limits)
{
    private static readonly string[] Types =
    [
        "announce", "announce", "offer", "offer", "answer", "ice-candidate", "goodbye", "connection-rejected", "cleanup", "cleanup-all", "ping",
        "pong", "proof", "peer-discovered",
        "connected", "peer-disconnected", "error", "challenge", "network-counts", "renegotiation-offer", "ice-restart-answer", "something-else",
    ];

    private static readonly string[] Envelope = [
        "type", "data", "fromPeerId", "targetPeerId", "networkName", "timestamp", "maxPeers", "error", "more"];

    private static readonly string[] Data =
    [
        "peerId", "isHub", "agent", "capabilities", "unlisted", "homeNetwork", "proof", "hubProof", "sighting", "reason", "details", "currentCount",
        "maxPeers", "shouldInitiate",
        "type", "sdp", "candidate", "timestamp", "key", "signature", "more", "p\\u0065erId",
    ];

    private static readonly string[] Numbers =
    [
        "0", "-0", "-1", "1.5", "-0.5", "1e3", "1E+2", "10e-1", "9007199254740991", "9007199254740992", "-9007199254740991", "-9007199254740992",
        "2147483647", "2147483648",
        "9223372036854775807", "9223372036854775808", "1e308", "1e309", "1e-400", "1e99999999999", "123456789012345678901234567890.5",
    ];

    // JSON-escaped strings, followed by some that are not escaped.
    private static readonly string[] Characters =
        ["a", "\\u0000", "\\u001f", "\\ud800", "\\udc00", "\\ud83d\\ude00", "\\ude00\\ud83d", "\\\"", "\\\\", "\\/", ":", "\u007f", "\u0080", "\u0085", "\u009f", "\u2028", "\uffff", "é", "😀"];

    /// <summary>Returns the next frame as text, which is not always valid JSON.</summary>
    public string Next()
    {
        List<(string Name, string Value)> data = [
            ("peerId", $"\"{self}\""), ("type", "\"offer\""), ("sdp", "\"v=0\""), ("reason", "\"max_peers_reached\"")];
        for (int i = random.Next(3); i > 0; i--)
            Set(data, Pick(Data), Value(depth: 2));
        Fill(data, random.Next(12) == 0 ? 60 + random.Next(8) : 0);

        List<(string Name, string Value)> frame =
            [("type", $"\"{Pick(Types)}\""), ("data", Write(data)), ("targetPeerId", $"\"{other}\""), ("networkName", "\"den\"")];
        for (int i = random.Next(3); i > 0; i--)
            Set(frame, Pick(Envelope), Value(depth: 1));
        Fill(frame, random.Next(12) == 0 ? 56 + random.Next(12) : 0);
        string text = Write(frame);
        return random.Next(10) switch
        {
            0 => Stretch(text, limits.MessageBytes),
            1 => Stretch(text, limits.AnnounceBytes),
            2 => text[..random.Next(text.Length)],
            _ => text,
        };
    }

    /// <summary>An invalid answer to a challenge: base64url of unusual lengths, or other text.</summary>
    public string NextProof()
    {
        List<(string Name, string Value)> data = [("key", Token()), ("signature", Token())];
        if (random.Next(4) == 0)
            Set(data, Pick(["key", "signature"]), Value(depth: 2));
        return $$"""{"type":"proof","data":{{Write(data)}}}""";
    }

    private string Token()
    {
        byte[] bytes = new byte[Pick([0, 1, 2, 32, 64, 91, 92, 192, 193])];
        random.NextBytes(bytes);
        string text = Base64Url.EncodeToString(bytes);
        return $"\"{(random.Next(4) == 0 ? text + Pick(["A", "=", "+"]) : text)}\"";
    }

    // Pads a value until the frame's length is near a limit.
    private string Stretch(string text, int bytes)
    {
        int missing = bytes + random.Next(-200, 3) - Encoding.UTF8.GetByteCount(text);
        return missing <= 0 ? text : text.Replace("\"v=0\"", $"\"v=0{new string('x', missing)}\"", StringComparison.Ordinal);
    }

    private string Value(int depth) => random.Next(8) switch
    {
        0 => Pick(["null", "true", "false", "[]", "{}", "\"\"", "[null]", "{\"a\":1,\"a\":2}"]),
        1 or 2 => Pick(Numbers),
        3 => Nest(Math.Max(1, limits.JsonDepth - depth + random.Next(-1, 2))),
        4 => Pick([
            $"\"{self}\"", $"\"{other}\"", $"\"{self.ToUpperInvariant()}\"", $"\"{self}0\"", $"\"{self[1..]}\"", "\"system\"", "\"global\"",
            "\"pigeonhub-mesh\"", "\"den\"", "\"den2\""]),
        _ => Text(),
    };

    private string Text()
    {
        int length = random.Next(3) == 0 ? random.Next(4) : Pick([40, 64, 128, 256, 1_024]) + random.Next(-1, 2);
        string character = Pick(Characters);
        int units = character.Length > 6 || character == "😀" ? 2 : 1;
        StringBuilder text = new("\"");
        for (var i = 0; i < length; i += units)
            text.Append(character);
        return text.Append('"').ToString();
    }

    private string Nest(int levels) =>
        random.Next(2) == 0
            ? new string('[', levels) + new string(']', levels)
            : string.Concat(Enumerable.Repeat("{\"a\":", levels)) + "1" + new string('}', levels);

    private static void Set(List<(string Name, string Value)> members, string name, string value)
    {
        members.RemoveAll(member => member.Name == name);
        members.Add((name, value));
    }

    private static void Fill(List<(string Name, string Value)> members, int count)
    {
        for (int i = members.Count; i < count; i++)
            members.Add((string.Create(CultureInfo.InvariantCulture, $"m{i}"), "0"));
    }

    private static string Write(List<(string Name, string Value)> members) =>
        $"{{{string.Join(',', members.Select(member => $"\"{member.Name}\":{member.Value}"))}}}";

    private T Pick<T>(T[] from) => from[random.Next(from.Length)];
}
