using System.Buffers.Text;
using System.Net.WebSockets;

namespace PeerPigeon.Transport;

/// <summary>Exchanges hello frames on a new WebSocket, as dialer or listener. The result is a link or a counted refusal.</summary>
internal sealed class DirectHandshaker(
    DirectLinkOptions options, TimeProvider time, ISignatureVerifier verifier, DirectLinkCounters counters, Action<Span<byte>> random)
{
    private const WebSocketCloseStatus Refused = WebSocketCloseStatus.PolicyViolation;

    /// <summary>Random bytes as base64url.</summary>
    public string NewSecret(int bytes)
    {
        Span<byte> secret = stackalloc byte[bytes];
        random(secret);
        return Base64Url.EncodeToString(secret);
    }

    /// <summary>Listener side: validates the dialer's hello, consumes the token, replies, and completes the ticket with the link.</summary>
    public async Task<DirectLink?> AcceptAsync(OpenSocket socket, DirectTicket ticket)
    {
        using var timeout = new CancellationTokenSource(options.HelloTimeout, time);
        (DirectHello? hello, DirectRefusal? refusal) = await ReadAsync(socket, timeout.Token);
        var isProven = false;
        if (hello is not null)
            refusal = hello.Check(ticket.Handshake, DirectHello.Caller, ticket.Token, nonce: null, verifier, out isProven);
        // Otherwise an on-path attacker could make the listener sign a reply without a key share.
        if (refusal is null && hello!.AnnouncesShare && !(isProven && hello.HasValidShareSignature(verifier)))
            refusal = DirectRefusal.WrongProof;
        if (refusal is null && !hello!.HasValidMembershipProof(ticket.Handshake.Members, callerShare: null))
            refusal = DirectRefusal.NoMember;
        if (refusal is null && !ticket.TryClaim())
            refusal = DirectRefusal.UsedToken;
        if (refusal is { } reason)
        {
            await RefuseAsync(socket, reason);
            return null;
        }

        DirectHello answer = DirectHello.Of(ticket.Handshake, DirectHello.Listener, ticket.Token, hello!.Nonce);
        LinkCipher? seal = null;
        if (answer.Key is not null && hello.AnnouncesShare)
        {
            using var share = new LinkKeyShare();
            answer = answer.WithKeyShare(ticket.Handshake.Key, share.Public, hello.Share).WithMembershipProof(ticket.Handshake.Members, hello.Share);
            if (!share.TryAgree(hello.Share!, Transcript(hello, answer), isCaller: false, out seal))
            {
                ticket.Fail("the dialing peer sent an invalid key share");
                await RefuseAsync(socket, DirectRefusal.WrongProof);
                return null;
            }
        }

        try
        {
            await SendAsync(socket, answer, timeout.Token);
        }
        catch (Exception e) when (ConnectionFault.Is(e))
        {
            counters.Refuse(DirectRefusal.HungUp);
            socket.Abort();
            ticket.Fail("the dialing peer disconnected during the handshake");
            return null;
        }

        DirectLink link = Link(socket, ticket.Handshake, isProven, seal);
        ticket.Complete(link);
        return link;
    }

    /// <summary>Dialer side: sends the first hello and authenticates the listener's reply.</summary>
    public async Task<(DirectLink? Link, DirectRefusal? Refusal)> ConnectAsync(
        OpenSocket socket, LinkHandshake handshake, string token, CancellationToken stop)
    {
        string nonce = (handshake.Key is null ? "" : DirectHello.KeyShareNoncePrefix) + NewSecret(16);
        using var share = new LinkKeyShare();
        DirectHello localHello = DirectHello.Of(handshake, DirectHello.Caller, token, nonce)
            .WithKeyShare(handshake.Key, share.Public, callerShare: null)
            .WithMembershipProof(handshake.Members, callerShare: null);
        await SendAsync(socket, localHello, stop);
        (DirectHello? hello, DirectRefusal? refusal) = await ReadAsync(socket, stop);
        var isProven = false;
        if (hello is not null)
            refusal = hello.Check(handshake, DirectHello.Listener, token, nonce, verifier, out isProven, localHello.Share);
        if (refusal is null && !hello!.HasValidMembershipProof(handshake.Members, localHello.Share))
            refusal = DirectRefusal.NoMember;
        LinkCipher? seal = null;
        if (refusal is null && isProven && localHello.Share is not null && hello!.Share is not null
            && !share.TryAgree(hello.Share, Transcript(localHello, hello), isCaller: true, out seal))
            refusal = DirectRefusal.WrongProof;
        if (refusal is not { } reason)
            return (Link(socket, handshake, isProven, seal), null);
        await RefuseAsync(socket, reason);
        return (null, reason);
    }

    private DirectLink Link(OpenSocket socket, LinkHandshake handshake, bool isProven, LinkCipher? seal) =>
        new(socket, handshake, isProven, seal, options, time, counters);

    private static byte[] Transcript(DirectHello caller, DirectHello listener) =>
        [.. caller.KeyShareSignedBytes(callerShare: null), .. listener.KeyShareSignedBytes(caller.Share)];

    private static async Task<(DirectHello? Hello, DirectRefusal? Refusal)> ReadAsync(OpenSocket socket, CancellationToken stop)
    {
        var reader = new MessageReader(socket.Socket, DirectHello.MaxBytes);
        try
        {
            switch (await reader.ReadAsync(stop))
            {
                case MessageKind.Text:
                    return DirectHello.TryRead(reader.Take(), out DirectHello? hello) ? (hello, null) : (null, DirectRefusal.MalformedHello);
                case MessageKind.Binary:
                    return (null, DirectRefusal.BinaryHello);
                case MessageKind.TooLarge:
                    return (null, DirectRefusal.HelloTooLarge);
                default:
                    return (null, DirectRefusal.HungUp);
            }
        }
        catch (Exception e) when (ConnectionFault.Is(e))
        {
            return (null, stop.IsCancellationRequested ? DirectRefusal.HelloTimeout : DirectRefusal.HungUp);
        }
        finally
        {
            reader.Return();
        }
    }

    private static async Task SendAsync(OpenSocket socket, DirectHello hello, CancellationToken stop) =>
        await socket.Socket.SendAsync(hello.Encode(), WebSocketMessageType.Text, endOfMessage: true, stop);

    private async Task RefuseAsync(OpenSocket socket, DirectRefusal reason)
    {
        counters.Refuse(reason);
        try
        {
            using var bound = new CancellationTokenSource(options.CloseTimeout, time);
            if (socket.Socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.Socket.CloseOutputAsync(Refused, "handshake refused", bound.Token);
            socket.Finish();
        }
        catch (Exception e) when (ConnectionFault.Is(e))
        {
            socket.Abort();
        }
    }
}
