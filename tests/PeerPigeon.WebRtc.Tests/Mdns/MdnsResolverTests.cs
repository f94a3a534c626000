using System.Collections.Immutable;
using System.Net;

namespace PeerPigeon.WebRtc.Tests;

public sealed class MdnsResolverTests : IMdnsTransport
{
    private static readonly IPEndPoint Responder = new(IPAddress.Parse("10.0.0.7"), 5353);

    private readonly ManualTime _time = new();
    private readonly MdnsResolver _resolver;
    private readonly List<byte[]> _queries = [];
    private Action<IPEndPoint, ReadOnlyMemory<byte>> _take = static (_, _) => { };
    private Func<byte[], byte[]?> _answer = static _ => null;
    private bool _isDisposed;

    public MdnsResolverTests() => _resolver = new(this, _time, new SplitMix(1).Fill);

    [Fact]
    public async Task First_answer_wins()
    {
        _answer = query => MdnsAnswer.To(query, IPAddress.Parse("10.0.0.7"));

        Assert.Equal("10.0.0.7", Assert.Single(await Ask("tab.local")).ToString());
        Assert.Equal([false, true], _queries.Select(query => MdnsAnswer.AsksIPv6(query)));
    }

    [Fact]
    public async Task Response_is_cached_for_a_few_seconds()
    {
        _answer = query => MdnsAnswer.To(query, IPAddress.Parse("10.0.0.7"));
        await Ask("tab.local");
        await Ask("TAB.local");
        Assert.Equal(2, _queries.Count);

        _time.Advance(TimeSpan.FromSeconds(6));
        await Ask("tab.local");

        Assert.Equal(4, _queries.Count);
    }

    [Fact]
    public async Task Unknown_name_is_queried_twice_and_then_times_out()
    {
        Assert.Empty(await Ask("nobody.local"));

        Assert.Equal(4, _queries.Count);
        Assert.Single(_queries.Select(query => MdnsAnswer.Id(query)).Distinct());
    }

    [Fact]
    public async Task Multicast_response_without_an_id_is_accepted()
    {
        _answer = query =>
        {
            byte[] answer = MdnsAnswer.To(query, IPAddress.Parse("10.0.0.7"));
            (answer[0], answer[1]) = (0, 0);
            return answer;
        };

        Assert.NotEmpty(await Ask("tab.local"));
    }

    [Fact]
    public async Task Unrelated_response_is_ignored()
    {
        Task<ImmutableArray<IPAddress>> asked = _resolver.ResolveAsync("tab.local", default);
        byte[] right = MdnsAnswer.To(_queries[0], IPAddress.Parse("10.0.0.7"));
        byte[] otherNumber = [.. right];
        otherNumber[1] ^= 2;
        _take(Responder, otherNumber);
        _take(Responder, MdnsAnswer.To(MdnsAnswer.Query("other.local", MdnsAnswer.Id(right)), IPAddress.Loopback));
        _take(new(Responder.Address, 5354), right);
        _take(Responder, _queries[0]);
        _take(Responder, Array.Empty<byte>());
        Assert.False(asked.IsCompleted);

        _take(Responder, right);

        Assert.Equal("10.0.0.7", Assert.Single(await asked).ToString());
    }

    [Fact]
    public async Task Link_local_address_gets_the_scope_of_the_responding_link()
    {
        Task<ImmutableArray<IPAddress>> asked = _resolver.ResolveAsync("tab.local", default);
        _take(new(IPAddress.Parse("fe80::7%3"), 5353), MdnsAnswer.To(_queries[1], IPAddress.Parse("fe80::7")));

        Assert.Equal(3, Assert.Single(await asked).ScopeId);
    }

    [Fact]
    public async Task Pending_queries_and_cache_entries_are_bounded()
    {
        Task<ImmutableArray<IPAddress>>[] asked = [
            .. Enumerable.Range(0, MdnsResolver.MaxQueries + 5).Select(i => _resolver.ResolveAsync($"n{i}.local", default))];
        Assert.Equal(5, _resolver.Refused);
        Assert.Equal(2 * MdnsResolver.MaxQueries, _queries.Count);
        await Pass(Task.WhenAll(asked));
        for (int i = 0; i < 2 * MdnsResolver.MaxCacheEntries; i++)
            await Pass(_resolver.ResolveAsync($"m{i}.local", default));

        _time.Advance(TimeSpan.FromSeconds(6));
        _answer = query => MdnsAnswer.To(query, IPAddress.Parse("10.0.0.7"));

        Assert.NotEmpty(await Ask("tab.local"));
    }

    [Fact]
    public async Task Cancelling_one_waiter_does_not_affect_the_others()
    {
        using var impatient = new CancellationTokenSource();
        Task<ImmutableArray<IPAddress>> first = _resolver.ResolveAsync("tab.local", impatient.Token);
        Task<ImmutableArray<IPAddress>> second = _resolver.ResolveAsync("tab.local", default);

        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        _take(Responder, MdnsAnswer.To(_queries[0], IPAddress.Parse("10.0.0.7")));

        Assert.NotEmpty(await second);
    }

    [Fact]
    public async Task Transport_failure_completes_waiters_and_frees_the_slot()
    {
        _answer = static _ => throw new IOException("no file descriptors left");
        for (var i = 0; i < 2 * MdnsResolver.MaxQueries; i++)
            Assert.Empty(await _resolver.ResolveAsync($"{i}.local", default).WaitAsync(Side.WaitLimit));

        Assert.Equal(0, _resolver.Refused);
    }

    [Fact]
    public async Task Disposing_cancels_all_waiters_and_closes_the_sockets()
    {
        Task<ImmutableArray<IPAddress>> asked = _resolver.ResolveAsync("tab.local", default);

        _resolver.Dispose();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => asked.WaitAsync(Side.WaitLimit));
        Assert.True(_isDisposed);
    }

    [Fact]
    public async Task Unknown_name_resolves_to_nothing_on_real_sockets_even_without_a_network()
    {
        using var resolver = new MdnsResolver(new MdnsTransport(), TimeProvider.System, System.Security.Cryptography.RandomNumberGenerator.Fill);

        Assert.Empty(await resolver.ResolveAsync($"{Guid.NewGuid()}.local", default).WaitAsync(Side.WaitLimit));
    }

    void IMdnsTransport.Send(ReadOnlySpan<byte> query, Action<IPEndPoint, ReadOnlyMemory<byte>> onResponse)
    {
        byte[] copy = query.ToArray();
        _queries.Add(copy);
        _take = onResponse;
        if (_answer(copy) is { } answer)
            onResponse(Responder, answer);
    }

    void IDisposable.Dispose() => _isDisposed = true;

    private Task<ImmutableArray<IPAddress>> Ask(string name) => Pass(_resolver.ResolveAsync(name, default));

    /// <summary>Advances time until the task completes.</summary>
    private async Task<T> Pass<T>(Task<T> task)
    {
        // Another thread may start the timer of the second attempt, so no fixed number of steps is sure to reach it.
        using var timeout = new CancellationTokenSource(Side.WaitLimit);
        while (!task.IsCompleted && !timeout.IsCancellationRequested)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            await Task.Yield();
        }

        return await task.WaitAsync(Side.WaitLimit);
    }
}
