using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>A scripted TURN server without a socket: it verifies signatures, allocates, and refuses requests.</summary>
internal sealed class FakeTurn(UdpAddress address)
{
    private static readonly UdpAddress Outside = UdpAddress.FromIPv4(0xCB00_7109, 40_000);

    private readonly byte[] _answer = new byte[2_048];

    public UdpAddress Address { get; } = address;

    public string Nonce { get; set; } = "nonce-1";

    public string Password { get; init; } = "secret";

    public uint Lifetime { get; set; } = 600;

    /// <summary>Whether it signs no error and answers a wrong password with 400, as pion does.</summary>
    public bool IsPion { get; set; }

    /// <summary>The alternate server in its 300 responses.</summary>
    public UdpAddress? Alternate { get; set; }

    /// <summary>Selects the requests that are lost.</summary>
    public Func<StunMethod, bool> Loses { get; set; } = static _ => false;

    /// <summary>The error that a signed request is answered with; 0 for none.</summary>
    public Func<StunMethod, uint, int> Refuses { get; set; } = static (_, _) => 0;

    /// <summary>The accepted signed requests with their lifetimes, and the data sent to peers, in order.</summary>
    public List<string> Log { get; } = [];

    /// <summary>Every request that arrived, lost ones too.</summary>
    public int Requests { get; private set; }

    public ushort RelayPort { get; private set; } = 49_152;

    public UdpAddress Relayed => UdpAddress.FromIPv4(0xC000_0201, RelayPort);

    /// <summary>Handles a message from the client.</summary>
    /// <returns>The response, or null if there is none.</returns>
    public byte[]? Take(ReadOnlySpan<byte> message)
    {
        if (message[0] is >= 0x40 and <= 0x4F)
        {
            Log.Add($"channel {message[0]:x2}{message[1]:x2}");
            return null;
        }

        Assert.True(StunReader.TryParse(message, out var request));
        if (request.Class == StunClass.Indication)
        {
            Assert.True(request.TryGetXorAddress(StunAttribute.XorPeerAddress, out var peer) && request.Has(StunAttribute.Data));
            Log.Add($"to {peer}");
            return null;
        }

        Requests++;
        if (Loses(request.Method))
            return null;
        if (!request.HasIntegrity)
            return Challenge(request, StunError.Unauthorized);
        Assert.True(request.TryGet(StunAttribute.Nonce, out var nonce));
        if (!nonce.SequenceEqual(Encoding.ASCII.GetBytes(Nonce)))
            return Challenge(request, StunError.StaleNonce);
        if (!request.IsSignedWith(Key()))
            return IsPion ? Refused(request, StunError.BadRequest) : Challenge(request, StunError.Unauthorized);
        return Signed(request);
    }

    private byte[] Signed(in StunReader request)
    {
        request.TryGetUInt32(StunAttribute.Lifetime, out uint lifetime);
        int error = Refuses(request.Method, lifetime);
        Log.Add($"{request.Method}{(request.Method is StunMethod.Allocate or StunMethod.Refresh ? $" {lifetime}" : "")}{(error == 0 ? "" : $" -> {error}")}");
        var answer = new StunWriter(_answer, request.Method, error == 0 ? StunClass.Success : StunClass.Error, request.Transaction);
        if (error != 0 && IsPion)
            return Refused(request, error);
        if (error != 0)
            answer.Error(error, "");
        if (error == StunError.TryAlternate && Alternate is { } other)
            answer.Bytes(StunAttribute.AlternateServer, [0, 1, (byte)(other.Port >> 8), (byte)other.Port, .. other.ToIP().GetAddressBytes()]);
        else if (error != 0)
            answer.Text(StunAttribute.Software, "fake");
        else if (request.Method == StunMethod.Allocate)
            Allocate(ref answer);
        else if (request.Method == StunMethod.Refresh)
            answer.UInt32(StunAttribute.Lifetime, lifetime == 0 ? 0 : Lifetime);
        answer.Integrity(Key());
        return _answer[..answer.Length];
    }

    private void Allocate(ref StunWriter answer)
    {
        RelayPort++;
        answer.XorAddress(StunAttribute.XorRelayedAddress, Relayed);
        answer.XorAddress(StunAttribute.XorMappedAddress, Outside);
        answer.UInt32(StunAttribute.Lifetime, Lifetime);
    }

    private byte[] Refused(in StunReader request, int error)
    {
        var answer = new StunWriter(_answer, request.Method, StunClass.Error, request.Transaction);
        answer.Error(error, "");
        return _answer[..answer.Length];
    }

    private byte[] Challenge(in StunReader request, int error)
    {
        var answer = new StunWriter(_answer, request.Method, StunClass.Error, request.Transaction);
        answer.Error(error, "");
        answer.Text(StunAttribute.Realm, "example.org");
        answer.Text(StunAttribute.Nonce, Nonce);
        return _answer[..answer.Length];
    }

#pragma warning disable CA5351 // RFC 8489 §9.2.2
    private byte[] Key() => MD5.HashData(Encoding.UTF8.GetBytes($"pigeon:example.org:{Password}"));
#pragma warning restore CA5351
}
