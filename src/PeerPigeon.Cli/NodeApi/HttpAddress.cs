using System.CommandLine;
using System.Globalization;
using System.Net;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.NodeApi;

/// <summary>The options for the address and tokens of a peer's HTTP API. A non-loopback address requires a token.</summary>
internal static class HttpAddress
{
    private const string NewcomerToken = "--newcomer-token-file";

    /// <summary><c>--http PORT</c>, on 127.0.0.1, or <c>--http IP:PORT</c>.</summary>
    public static Option<IPEndPoint?> Option(string description) => new("--http")
    {
        Description = description,
        HelpName = "[IP:]PORT",
        CustomParser = result =>
        {
            string text = result.Tokens[^1].Value;
            if (Parse(text) is { } address)
                return address;
            result.AddError(
                $"--http '{CliOptions.Shown(text)}' must be a TCP port from 0 to 65535, or IP:PORT, and [IP]:PORT for IPv6");
            return null;
        },
    };

    /// <summary><c>--http-token-file FILE</c>.</summary>
    /// <param name="who">The clients that need the token, for the help text.</param>
    public static Option<FileInfo?> TokenOption(string who, string requiredFor = "remote access") => CliOptions.File(
        "--http-token-file",
        $"File with the token that all {who} must present, at least {PeerPigeonApiOptions.MinTokenLength} characters; required for {requiredFor}");

    /// <summary><c>--newcomer-token-file FILE</c>.</summary>
    public static Option<FileInfo?> NewcomerTokenOption() => CliOptions.File(
        NewcomerToken,
        $"File with a token that lets peers join through the --http port, at least {PeerPigeonApiOptions.MinTokenLength} characters; it grants no other access");

    /// <summary>The token for newcomers.</summary>
    /// <exception cref="CliException">The token is too short, or not valid in an HTTP header.</exception>
    public static string? NewcomerTokenOf(string verb, FileInfo? file)
    {
        string? token = Read(verb, NewcomerToken, file);
        return token?.Any(static c => c is <= ' ' or >= '\x7f') == true
            ? throw UsageError(
                verb, $"{NewcomerToken} '{CliOptions.Shown(file!.Name)}' contains white space or non-ASCII characters, which an HTTP header cannot carry; use letters and digits")
            : token;
    }

    /// <summary>The token in the file.</summary>
    /// <exception cref="CliException">The token is too short, or is missing for a non-loopback address.</exception>
    public static string? TokenOf(string verb, IPEndPoint? address, FileInfo? file)
    {
        string? token = Read(verb, "--http-token-file", file);
        return token is null && address is not null && !IPAddress.IsLoopback(address.Address)
            ? throw UsageError(
                verb,
                $"--http {address} can be reached from other machines; require a token with --http-token-file, or listen on 127.0.0.1")
            : token;
    }

    private static string? Read(string verb, string option, FileInfo? file)
    {
        string? token = file is null ? null : SecretFile.Read(verb, option, file);
        return token is { Length: < PeerPigeonApiOptions.MinTokenLength }
            ? throw UsageError(
                verb, $"{option} '{CliOptions.Shown(file!.Name)}' holds {Counted.Of(token.Length, "character")}; the minimum is {PeerPigeonApiOptions.MinTokenLength}; generate one with `openssl rand -hex 16`")
            : token;
    }

    private static IPEndPoint? Parse(string text) =>
        text.All(char.IsAsciiDigit)
            && ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) ? new(IPAddress.Loopback, port)
        : HasPort(text) && IPEndPoint.TryParse(text, out IPEndPoint? address) ? address
        : null;

    // An IPv6 address contains colons, so its port follows a closing bracket.
    private static bool HasPort(string text) => text.StartsWith('[') ? text.Contains("]:", StringComparison.Ordinal) : text.Count(c => c == ':') == 1;

    private static CliException UsageError(string verb, string message) => new(ExitCodes.UsageError, $"pigeon {verb}: {message}");
}
