using PeerPigeon.Interop.Tests.Browser;

namespace PeerPigeon.Interop.Tests.Members;

/// <summary>
/// A scenario in which the members of "gaming" exchange every kind of message, and a member of "work" on the same hub receives none.
/// </summary>
internal sealed class IsolationScenario(Testbed testbed, IEnumerable<IMember> gaming, IMember worker)
{
    /// <summary>One byte, a usual message, and the most that Chromium's data channels take at once.</summary>
    private static readonly int[] Sizes = [1, 65_536, 262_144];

    private const int StreamBytes = 20_000_000;

    private readonly List<IMember> _gaming = [.. gaming];
    private readonly List<(string To, ReceivedText Text)> _sent = [];
    private int _seed = 7;

    private IEnumerable<(IMember From, IMember To)> Pairs =>
        from sender in _gaming from taker in _gaming where sender != taker select (sender, taker);

    public async Task PlayAsync()
    {
        await testbed.PhaseAsync("everybody is linked with everybody", async () =>
        {
            TimeSpan timeout = _gaming.Count(member => member is Tab) > 1 ? BrowserTimeouts.LegacyMesh : testbed.LinkTimeout;
            // Check twice, because a member that was ready early may have lost a link while the others were still linking.
            for (var look = 0; look < 2; look++)
                await Task.WhenAll(_gaming.Select(member => member.LinkedAsync(Others(member), timeout)));
        });
        await testbed.PhaseAsync("broadcasts", () => BroadcastsAsync("to all"));
        await testbed.PhaseAsync("direct messages", DirectMessagesAsync);
        await testbed.PhaseAsync("binary", BinaryAsync);
    }

    /// <summary>Streams twenty megabytes in each direction.</summary>
    public Task StreamAsync(IMember one, IMember other) => testbed.PhaseAsync("streams", async () =>
    {
        foreach ((IMember from, IMember to) in ((IMember, IMember)[])[(one, other), (other, one)])
        {
            string sent = await from.SendStreamAsync(to.PeerId, StreamBytes, _seed++);
            Assert.Equal(new ReceivedStream(from.PeerId, StreamBytes, sent), await to.StreamAsync(from.PeerId));
        }
    });

    /// <summary>Sends final broadcasts as a barrier, and then checks that each member received exactly its expected messages, once each.</summary>
    public Task CompareAsync() => testbed.PhaseAsync("everything came once, and nothing crossed", async () =>
    {
        await BroadcastsAsync("last words");
        foreach (IMember member in _gaming)
        {
            ReceivedText[] expected = [.. _sent.Where(sent => sent.To == member.PeerId).Select(sent => sent.Text)];
            Assert.Equal(expected.OrderBy(Sorted, StringComparer.Ordinal), (await member.ReceivedAsync()).OrderBy(Sorted, StringComparer.Ordinal));
        }

        Assert.Empty(await worker.ReceivedAsync());
        Assert.Empty(await worker.LinksAsync());
    });

    /// <summary>Kills a member, and checks that the others notice and can still broadcast.</summary>
    public Task KillAsync(IMember gone) => testbed.PhaseAsync($"{gone} vanishes", async () =>
    {
        _gaming.Remove(gone);
        await gone.KillAsync();
        await Task.WhenAll(_gaming.Select(member => member.UnlinkedAsync(gone.PeerId)));
        string content = $"without {gone.PeerId}";
        await _gaming[0].BroadcastAsync(content);
        await Task.WhenAll(_gaming.Skip(1).Select(member => member.ReceivesAsync([content])));
    });

    private static string Sorted(ReceivedText text) => $"{text.From} {text.Content}";

    private string[] Others(IMember member) => [.. _gaming.Where(other => other != member).Select(other => other.PeerId)];

    private async Task BroadcastsAsync(string words)
    {
        await worker.BroadcastAsync($"{words} in {worker.Network}");
        foreach (IMember member in _gaming)
        {
            string content = $"{words}, says {member.PeerId}";
            await member.BroadcastAsync(content);
            _sent.AddRange(Others(member).Select(other => (other, new ReceivedText(member.PeerId, content, Direct: false))));
        }

        await AllReceiveAsync();
    }

    private async Task DirectMessagesAsync()
    {
        foreach ((IMember from, IMember to) in Pairs)
        {
            string content = $"for you alone, {to.PeerId}";
            await from.DirectAsync(to.PeerId, content);
            _sent.Add((to.PeerId, new ReceivedText(from.PeerId, content, Direct: true)));
        }

        await AllReceiveAsync();
    }

    private async Task BinaryAsync()
    {
        foreach ((IMember from, IMember to) in Pairs)
        {
            foreach (int size in Sizes)
            {
                string sent = await from.SendBinaryAsync(to.PeerId, size, _seed++);
                Assert.Equal(new ReceivedBinary(from.PeerId, size, sent), await to.BinaryAsync(from.PeerId, size));
            }
        }
    }

    private Task AllReceiveAsync() => Task.WhenAll(_gaming.Select(member =>
        member.ReceivesAsync([.. _sent.Where(sent => sent.To == member.PeerId).Select(sent => sent.Text.Content)])));
}
