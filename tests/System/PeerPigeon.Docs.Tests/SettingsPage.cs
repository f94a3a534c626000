namespace PeerPigeon.Docs.Tests;

/// <summary>Generates a page from a reference.conf: a table for each block, and a row for each setting, described by its comment.</summary>
internal static class SettingsPage
{
    private static readonly (string Title, string Source)[] Files =
    [
        ("A mesh", "src/PeerPigeon.Actors/reference.conf"),
        ("A hub", "src/PeerPigeon.Hub/reference.conf"),
    ];

    public static GeneratedPage Write()
    {
        GeneratedPage page = new("Settings reference", "the reference.conf files");
        page.Add(
            """
            To override a default, pass a HOCON file to `pigeon` with `--config FILE`, or call `AddHocon(…, HoconAddMode.Prepend)` in your host.

            ```hocon
            peerpigeon.fallback {
              delay = 2 s
              return-dwell = 1 s
            }
            ```

            Durations need `ms`, `s`, `minutes`, `h` or the form `"00:01:00"`. Sizes take `KiB`, `MiB` or `GiB`. Switches are `on` or `off`.
            """);
        foreach ((string title, string source) in Files)
        {
            page.Add($"## {title}\n\nFrom [{source}](../../{source}).");
            foreach (IGrouping<string, Setting> block in Read(Repository.LinesOf(source)).GroupBy(setting => setting.Block))
            {
                page.Add($"### {block.Key}");
                page.AddTable(["Setting", "Default", "Description"], block.Select(row => new[] { row.Names, row.Defaults, row.Meaning }));
            }
        }

        return page;
    }

    /// <summary>The settings of a file, in order. Keys under one comment are one row.</summary>
    internal static List<Setting> Read(IEnumerable<string> lines)
    {
        List<Setting> settings = [];
        Stack<string> blocks = new();
        List<string> comment = [], names = [], values = [];
        foreach (string line in lines.Select(line => line.Trim()))
        {
            if (line.StartsWith('#') || line.Length == 0 || line == "}" || line.EndsWith('{'))
                Close();
            if (line.Length == 0)
                comment.Clear();
            else if (line.StartsWith('#'))
                comment.Add(line.TrimStart('#').Trim());
            else if (line == "}")
                blocks.Pop();
            else if (line.EndsWith('{'))
                blocks.Push(line[..^1].Trim().TrimEnd('=').Trim());
            else
                Add(line);
        }

        return settings;

        void Add(string line)
        {
            string[] pair = line.Split('=', 2);
            if (pair.Length > 1 && pair[0].Contains('{', StringComparison.Ordinal))
                throw new FormatException($"'{line}' has an object on one line; give each of its settings a line");
            int tail = pair.Length < 2 ? -1 : pair[1].IndexOf(" #", StringComparison.Ordinal);
            names.Add($"`{pair[0].Trim()}`");
            values.Add($"`{(pair.Length < 2 ? "" : tail < 0 ? pair[1] : pair[1][..tail]).Trim()}`");
            if (tail >= 0)
                comment.Add(pair[1][(tail + 2)..].Trim());
        }

        void Close()
        {
            if (names.Count > 0)
            {
                settings.Add(
                    new(
                        string.Join('.', blocks.Reverse()), string.Join("<br>", names), string.Join("<br>", values),
                        string.Join(' ', comment)));
                comment.Clear();
            }

            names.Clear();
            values.Clear();
        }
    }

    internal sealed record Setting(string Block, string Names, string Defaults, string Meaning);
}
