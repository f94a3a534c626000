using System.Diagnostics;
using PeerPigeon.Interop.Tests.Browser;

namespace PeerPigeon.Interop.Tests.Members;

/// <summary>A scenario with a partially connected mesh, in which broadcasts travel over several hops.</summary>
internal sealed class MultiHopScenario(Testbed testbed, IEnumerable<IMember> members)
{
    /// <summary>The maximum number of attempts at a round of broadcasts.</summary>
    private const int Rounds = 3;

    /// <summary>The polling interval for links, because no event signals that the topology has settled.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>How long the links must stay unchanged. It is longer than the retry interval of 1.1.3.</summary>
    private static readonly TimeSpan StablePeriod = TimeSpan.FromSeconds(5);

    private readonly List<IMember> _members = [.. members];
    private readonly Random _random = new(7);
    private readonly List<(string From, string Content)> _sent = [];

    /// <summary>Waits until the mesh is connected and no link has changed for a few seconds.</summary>
    public Task SettleAsync() => testbed.PhaseAsync($"{_members.Count} members settle", async () =>
    {
        long start = Stopwatch.GetTimestamp(), since = start;
        string before = "";
        while (true)
        {
            HashSet<(string, string)> links = await LinksAsync();
            string now = string.Join(", ", links.Order());
            bool[] areOffering = await Task.WhenAll(_members.Select(member => member.IsOfferingAsync()));
            if (now != before || !IsConnected(links) || areOffering.Contains(true))
                (before, since) = (now, Stopwatch.GetTimestamp());
            else if (Stopwatch.GetElapsedTime(since) > StablePeriod)
                return;
            if (Stopwatch.GetElapsedTime(start) > BrowserTimeouts.Settling)
                throw new TimeoutException($"not in one piece and calm within {BrowserTimeouts.Settling.TotalSeconds:0} s; links: {now}");
            await Task.Delay(Pause);
        }
    });

    /// <summary>Sends broadcasts from random members, and checks that each reaches every other member once.</summary>
    /// <remarks>
    /// A tab may evict a link at any time, before its replacement opens, and never retransmits. Messages that it sends or forwards meanwhile are
    /// lost. A round in which a tab lost a link and a message was missed is therefore inconclusive, and is repeated.
    /// </remarks>
    public async Task BroadcastAsync(int broadcasts)
    {
        for (var round = 1; !await TryBroadcastAsync(broadcasts, isLast: round == Rounds); round++)
            await SettleAsync();

        await testbed.PhaseAsync("nothing twice, nothing else", async () =>
        {
            foreach (IMember member in _members)
            {
                IReadOnlyList<ReceivedText> received = await member.ReceivedAsync();
                Assert.Equal(received.Count, received.Distinct().Count());
                Assert.All(received, text => Assert.Contains((text.From, text.Content), _sent));
            }
        });
    }

    /// <summary>Kills a member and waits until its neighbours notice.</summary>
    public Task KillAsync(IMember gone) => testbed.PhaseAsync($"{gone} vanishes", async () =>
    {
        _members.Remove(gone);
        await gone.KillAsync();
        await Task.WhenAll(_members.Select(member => member.UnlinkedAsync(gone.PeerId)));
    });

    private async Task<bool> TryBroadcastAsync(int broadcasts, bool isLast)
    {
        string[] missed = [];
        await testbed.PhaseAsync($"{broadcasts} broadcasts", async () =>
        {
            int lostBefore = await LinksLostByTabsAsync();
            string before = string.Join(", ", (await LinksAsync()).Order());
            for (var i = 0; i < broadcasts; i++)
            {
                IMember speaker = _members[_random.Next(_members.Count)];
                string content = $"{_sent.Count} of {speaker.PeerId}";
                await speaker.BroadcastAsync(content);
                _sent.Add((speaker.PeerId, content));
            }

            (string From, string Content)[] fresh = [.. _sent.TakeLast(broadcasts)];
            missed = [.. (await Task.WhenAll(_members.Select(member => MissedAsync(member, fresh)))).OfType<string>()];
            if (missed.Length > 0 && (isLast || await LinksLostByTabsAsync() == lostBefore))
            {
                throw new TimeoutException(
                    $"{string.Join("\n", missed)}\nlinks before: {before}; links now: {string.Join(", ", (await LinksAsync()).Order())}");
            }
        });
        return missed.Length == 0;
    }

    private async Task<int> LinksLostByTabsAsync() => (await Task.WhenAll(_members.OfType<Tab>().Select(tab => tab.LostLinksAsync()))).Sum();

    // Returns null if the member missed nothing.
    private static async Task<string?> MissedAsync(IMember member, (string From, string Content)[] entries)
    {
        string[] expected = [.. entries.Where(one => one.From != member.PeerId).Select(one => one.Content)];
        try
        {
            await member.ReceivesAsync(expected);
            return null;
        }
        catch (TimeoutException)
        {
            string[] missing = [.. expected.Except((await member.ReceivedAsync()).Select(text => text.Content))];
            return missing.Length == 0
                ? null
                : $"{member} did not hear {missing.Length} of {expected.Length}: {string.Join("; ", missing.Select(Short))}";
        }
    }

    private static string Short(string content) => content[..Math.Min(content.Length, 9)];

    // A link counts when both ends report it.
    private async Task<HashSet<(string, string)>> LinksAsync()
    {
        IReadOnlyCollection<string>[] ends = await Task.WhenAll(_members.Select(member => member.LinksAsync()));
        HashSet<(string From, string To)> entries = [.. _members.Zip(ends).SelectMany(end => end.Second.Select(to => (end.First.PeerId, to)))];
        return [.. entries.Where(link => string.CompareOrdinal(link.From, link.To) < 0 && entries.Contains((link.To, link.From)))];
    }

    private bool IsConnected(HashSet<(string From, string To)> links)
    {
        HashSet<string> reached = [_members[0].PeerId];
        while (links.FirstOrDefault(link => reached.Contains(link.From) != reached.Contains(link.To)) is { From: not null } next)
        {
            reached.Add(next.From);
            reached.Add(next.To);
        }

        return reached.Count == _members.Count;
    }
}
