using System.Net;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Doctor;

/// <summary>Tests an ICE server with the WebRTC stack that links use: STUN must return an address, and TURN must allocate a relay.</summary>
internal static class IceChecks
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Tests one server.</summary>
    public static async Task<Finding> RunAsync(RtcIceServer server, bool isFromHub, TimeProvider time, CancellationToken stop)
    {
        string wanted = server.IsTurn ? "relay" : "srflx";
        Gathering gathering = new(wanted);
        try
        {
            bool isLocal = IPAddress.TryParse(server.Host, out IPAddress? address) && IPAddress.IsLoopback(address);
            await using RtcStack stack = new(
                new()
                {
                    IceServers = [server], Trouble = gathering.OnTrouble, Loopback = isLocal, Bind = isLocal ? address! : IPAddress.IPv6Any
                }, time);
            using IRtcConnection connection = stack.Create(gathering, One(1), One(2));
            connection.Offer("doctor");
            string found = await gathering.Found.WaitAsync(Timeout, time, stop);
            return found.Length > 0
                ? Finding.Ok("ice", server.IsTurn ? $"{server} allocated a relay at {found}" : $"{server} sees this machine as {found}")
                : Finding.Error("ice", Printable.Of(gathering.Trouble ?? $"{server} returned no address"), Remedy(server, isFromHub));
        }
        catch (TimeoutException)
        {
            return Finding.Error(
                "ice", Printable.Of(gathering.Trouble ?? $"{server} does not answer within {Timeout.TotalSeconds:0} s"),
                Remedy(server, isFromHub));
        }
        catch (IOException refused)
        {
            return Finding.Error("ice", $"{server} cannot be tested: {Printable.Of(refused.Message)}", "see the udp check");
        }
    }

    private static string Remedy(RtcIceServer server, bool isFromHub) =>
        !server.IsTurn ? "check its address, and that the firewall allows UDP in both directions"
        : isFromHub ? $"if it refuses the credentials, {PathDiagnosis.HubCredentials}; otherwise check its address, and that its ports are open"
        : "check its address, user and password, and that its port and its range of relay ports are open";

    private static PeerId One(byte digit) => PeerId.FromBytes(Enumerable.Repeat(digit, 20).ToArray());

    private sealed class Gathering(string wanted) : IRtcObserver
    {
        private readonly TaskCompletionSource<string> _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private string? _trouble;

        public Task<string> Found => _found.Task;

        public string? Trouble => Volatile.Read(ref _trouble);

        public void OnTrouble(string text)
        {
            Volatile.Write(ref _trouble, text);
            _found.TrySetResult("");
        }

        public void OnDescription(bool isOffer, string sdp)
        {
            foreach (string line in sdp.Split('\n').Where(line => line.StartsWith("a=candidate:", StringComparison.Ordinal)))
                CheckCandidate(line.Trim()["a=".Length..]);
        }

        public void OnCandidate(RtcCandidate candidate) => CheckCandidate(candidate.Candidate);

        public void OnOpen(string label, int maxMessageBytes)
        {
        }

        public void OnMessage(ReadOnlyMemory<byte> message, bool isBinary)
        {
        }

        public void OnClosed(string reason) => _found.TrySetResult("");

        // candidate:FOUNDATION COMPONENT PROTOCOL PRIORITY ADDRESS PORT typ TYPE …
        private void CheckCandidate(string candidate)
        {
            if (candidate.Split(' ') is [_, _, _, _, var address, var port, "typ", var type, ..] && type == wanted)
                _found.TrySetResult($"{address}:{port}");
        }
    }
}
