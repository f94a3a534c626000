using System.Text.RegularExpressions;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Join;

/// <summary>Sends the file of a <c>/file</c> command, and reports "sent" only after the receiver has saved it.</summary>
/// <param name="transfers">Tracks the progress.</param>
/// <param name="colors">The terminal colours.</param>
internal sealed partial class FileSender(IPeerPigeonMesh mesh, Transfers transfers, Action<string> show, AnsiColors colors)
{
    private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(250);

    /// <summary>The path that was typed or pasted: terminals put one with spaces in quotes, or on Unix escape them with backslashes.</summary>
    public static string PathOf(string typed)
    {
        string path = JoinCompletion.ExpandHome(typed);
        return Path.Exists(path) ? path
            : typed is ['"', .. var quoted, '"'] ? JoinCompletion.ExpandHome(quoted)
            : typed is ['\'', .. var literal, '\''] ? JoinCompletion.ExpandHome(literal.Replace(@"'\''", "'", StringComparison.Ordinal))
            : OperatingSystem.IsWindows() ? path
            : JoinCompletion.ExpandHome(Escape().Replace(typed, "${escaped}"));
    }

    public async Task SendAsync(PeerId to, string typed, CancellationToken stop)
    {
        string path = PathOf(typed), name = Path.GetFileName(path), shown = Printable.Of(name);
        await using FileStream file = await MeshCommands.OpenFileAsync(path, stop);
        using Transfers.Transfer transfer = transfers.Start($"to {to.ToShortString()}  {shown}", file.CanSeek ? file.Length : null);
        while (true)
        {
            try
            {
                SentStream sent = await mesh.SendStreamAsync(to, file, new StreamOptions { FileName = name }, transfer, stop);
                string outcome = sent.IsConfirmed ? "sent" : "unconfirmed: that peer cannot report whether it saved the file";
                show($"→ {colors.Name(to, mesh.NameOf(to))}  {shown}, {ProgressText.Bytes(sent.Bytes)}, {outcome}");
                return;
            }
            catch (MeshException refused) when (refused.Code == MeshErrors.Busy)
            {
                await Task.Delay(BusyPause, transfers.Time, stop);      // wait for earlier files to finish
            }
            catch (MeshException refused)
            {
                throw new MeshException(refused.Code, refused.Message.Contains(FileRefuser.Reason, StringComparison.Ordinal)
                    ? $"{to.ToShortString()} refused {name}: it must be started with --save DIR to accept files"
                    : $"{name} was not sent: {refused.Message}");
            }
        }
    }

    [GeneratedRegex(@"\\(?<escaped>.)", RegexOptions.NonBacktracking)]
    private static partial Regex Escape();
}
