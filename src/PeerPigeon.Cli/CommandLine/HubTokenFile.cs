using System.CommandLine;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hub;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.CommandLine;

/// <summary>Options and readers for hub token files: the tokens that a hub accepts, and the token that a client presents.</summary>
internal static class HubTokenFile
{
    private const string HubOptionName = "--token-file", ClientOptionName = "--hub-token-file";

    /// <summary><c>--token-file FILE</c> of a hub.</summary>
    public static Option<FileInfo?> HubOption() => CliOptions.File(
        HubOptionName,
        $"File with the token that peers need to use the hub, at least {HubAdmissionExtensions.MinTokenLength} characters; to rotate it, list several, one per line [default: the hub is open]");

    /// <summary><c>--hub-token-file FILE</c> of a client.</summary>
    public static Option<FileInfo?> ClientOption() => CliOptions.File(
        ClientOptionName, "File whose last line is the hub's token; it is read again for each connection");

    /// <summary>Reads the tokens that a hub accepts; null if there is no file.</summary>
    /// <exception cref="CliException">The file cannot be read or contains an invalid token.</exception>
    public static IReadOnlyList<string>? TokensOf(FileInfo? file)
    {
        if (file is null)
            return null;
        string[] tokens = SecretFile.Read("hub", HubOptionName, file)
            .Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        string? error = tokens.Length == 0 ? "is empty; write a token into it, for example from `openssl rand -hex 16`"
            : Array.Find(tokens, token => token.Length < HubAdmissionExtensions.MinTokenLength) is { } brief
                ? $"has a token of {Counted.Of(brief.Length, "character")}; the minimum is {HubAdmissionExtensions.MinTokenLength}; generate one with `openssl rand -hex 16`"
            : Array.Exists(tokens, static token => token.Any(static c => c is <= ' ' or >= '\x7f'))
                ? "has a token with white space or non-ASCII characters, which an HTTP header cannot carry; use letters and digits"
            : null;
        return error is null ? tokens : throw new CliException(ExitCodes.UsageError, $"pigeon hub: {HubOptionName} '{CliOptions.Shown(file.Name)}' {error}");
    }

    /// <summary>Returns a provider that reads the client's token from the file on every call.</summary>
    /// <exception cref="CliException">The file cannot be read now.</exception>
    public static Func<CancellationToken, ValueTask<string?>>? ReaderOf(string verb, FileInfo? file)
    {
        if (file is null)
            return null;
        SecretFile.Read(verb, ClientOptionName, file);      // fail early if the file cannot be read
        // During a token rotation, the hub's own file lists the new token last.
        return _ => new(SecretFile.Read(verb, ClientOptionName, file).Split('\n', StringSplitOptions.TrimEntries)[^1]);
    }

    /// <summary>Returns a connector that presents the token, if there is one, to the given hub.</summary>
    public static ISignalingConnector With(this WebSocketSignalingConnector hubs, Uri hub, Func<CancellationToken, ValueTask<string?>>? token) =>
        token is null ? hubs : hubs.WithToken([hub], token);
}
