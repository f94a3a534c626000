using PeerPigeon.Actors;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Join;

/// <summary>
/// Adds tab completion and a footer to the prompt. The footer shows file transfers and the peer's status, and is redrawn every second and on every
/// change.
/// </summary>
internal sealed class JoinFooter : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Prompt _prompt;
    private readonly IPeerPigeonMesh _mesh;
    private readonly Transfers _transfers;
    private readonly CliEnvironment _env;
    private readonly ITimer _timer;

    public JoinFooter(Prompt prompt, IPeerPigeonMesh mesh, Transfers transfers, CliEnvironment env)
    {
        _prompt = prompt;
        _mesh = mesh;
        _transfers = transfers;
        _env = env;
        prompt.Complete = new JoinCompletion(mesh, new(mesh, env.Time)).Of;
        prompt.Footer = Rows;
        _timer = env.Time.CreateTimer(_ => prompt.Refresh(), null, Interval, Interval);
        prompt.Flush();
    }

    public void Dispose()
    {
        _timer.Dispose();
        _prompt.Footer = static _ => [];
    }

    private List<string> Rows(int room)
    {
        List<string> rows = [.. _transfers.Rows(room).Select(_env.Colors.Notice)];
        rows.Add(StatusRow.Of(_mesh.GetStatus(), _env.Time.GetUtcNow(), _env.Time.LocalTimeZone, room, _env.Colors));
        return rows;
    }
}
