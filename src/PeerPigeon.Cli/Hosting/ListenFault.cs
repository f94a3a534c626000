using System.Net.Sockets;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Turns a server's failure to listen into an error message with a suggested fix.</summary>
internal static class ListenFault
{
    /// <summary>Whether a startup exception may be caused by the listen address.</summary>
    public static bool Is(Exception fault) => fault is IOException or SocketException or InvalidOperationException;

    /// <summary>Creates the error.</summary>
    /// <param name="option">The option that sets the address.</param>
    /// <param name="where">The addresses, each with its port.</param>
    /// <param name="fault">What the server threw.</param>
    public static CliException Explain(string verb, string option, string where, Exception fault)
    {
        (string why, string remedy) = SocketOf(fault)?.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => ("another program is using the port", $"choose another port with {option}, or 0 for a free one"),
            SocketError.AddressNotAvailable => ("the address does not belong to this machine", $"choose a local address with {option}, 127.0.0.1 for this machine only, or 0.0.0.0 for all interfaces"),
            SocketError.AccessDenied => ("this user is not permitted to bind the port", $"choose a port of 1024 or higher with {option}"),
            SocketError.AddressFamilyNotSupported => ("this machine does not support the address family", $"choose an IPv4 address such as 127.0.0.1 with {option}"),
            _ when fault is InvalidOperationException && where.Contains("https:", StringComparison.Ordinal) =>
                (fault.Message.Split('\n')[0].TrimEnd('.', '\r'), "configure a certificate (Kestrel__Certificates__Default__Path in the environment), or listen on http:// behind a proxy"),
            _ => (fault.Message.TrimEnd('.'), $"choose another address with {option}, or port 0 for a free one"),
        };
        return new(ExitCodes.Failed, Printable.Of($"pigeon {verb}: cannot listen on {where}: {why}; {remedy}"), fault);
    }

    /// <summary>The error line for <c>hub --cluster</c>. The other processes must know that address, so port 0 and 0.0.0.0 are no remedies.</summary>
    public static CliException ExplainCluster(string address, Exception fault)
    {
        (string why, string remedy) = SocketOf(fault)?.SocketErrorCode switch
        {
            SocketError.AddressAlreadyInUse => ("another program is using the port", "stop that program, or choose another port with --cluster"),
            SocketError.AccessDenied => ("this user is not permitted to bind the port", "choose a port of 1024 or higher with --cluster"),
            _ => (fault.GetBaseException().Message.TrimEnd('.'), "give --cluster an address of this machine that the other processes can reach"),
        };
        return new(ExitCodes.Failed, Printable.Of($"pigeon hub: cannot listen on {address}: {why}; {remedy}"), fault);
    }

    private static SocketException? SocketOf(Exception? fault) =>
        fault is null or SocketException ? (SocketException?)fault : SocketOf(fault.InnerException);
}
