using Microsoft.Extensions.Logging;
using PeerPigeon.Cli.Service;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.Service;

/// <summary>The portable part of a Windows service. tests/Release/platforms/services.py tests the rest under Wine.</summary>
public sealed class ServiceTests : IDisposable
{
    private readonly Screen _entries = new();
    private readonly ManualTime _time = new();
    private readonly FakeLogger _logger;

    public ServiceTests() => _logger = new(_entries);

    public void Dispose() => _entries.Dispose();

    [Theory]
    [InlineData("hub --listen http://127.0.0.1:0", "hub on http")]
    [InlineData("join ws://127.0.0.1:1 --network gaming --link direct", " in gaming")]
    public async Task Requested_stop_is_a_success(string arguments, string ready)
    {
        using CancellationTokenSource stop = new();
        Task<int> running = ServiceVerb.RunAsync(arguments.Split(' '), _logger, static _ => { }, stop.Token);
        await _entries.LineAsync(entry => entry.Contains(ready, StringComparison.Ordinal));

        await stop.CancelAsync();

        Assert.Equal(ExitCodes.Success, await running.WaitAsync(TimeSpan.FromMinutes(1)));
    }

    [Theory]
    [InlineData("--lisen")]
    [InlineData("--json")]
    public async Task Unusable_option_is_logged_and_gives_its_exit_code(string option)
    {
        Assert.Equal(ExitCodes.UsageError, await ServiceVerb.RunAsync(["hub", option], _logger, static _ => { }, CancellationToken.None));

        Assert.Contains(
            _entries.Lines, entry => entry.StartsWith("Error", StringComparison.Ordinal) && entry.Contains(option, StringComparison.Ordinal));
    }

    [Fact]
    public void Flood_is_counted_and_does_not_hide_a_fatal_error()
    {
        using ServiceLog log = new(_logger, LogLevel.Error, _time);
        for (var i = 0; i < ServiceLog.MaxEntriesPerMinute + 7; i++)
            log.WriteLine("warning Hub: flood");
        log.WriteLine("pigeon hub: fatal");
        _time.Advance(TimeSpan.FromMinutes(1));
        log.WriteLine("warning Hub: {later}");

        Assert.Equal(
            ["Error pigeon hub: fatal", "Warning entries omitted: 7", "Warning warning Hub: {later}"],
            _entries.Lines.Skip(ServiceLog.MaxEntriesPerMinute).Select(entry => entry.Split(',')[0]));
    }

    [Fact]
    public void Entry_that_the_log_refuses_is_counted()
    {
        using (ServiceLog log = new(_logger, LogLevel.Information, _time))
        {
            _logger.IsFull = true;
            log.WriteLine("lost");
            _time.Advance(TimeSpan.FromMinutes(1));
            _logger.IsFull = false;
        }

        Assert.StartsWith("Warning entries omitted: 1,", Assert.Single(_entries.Lines), StringComparison.Ordinal);
    }

    private sealed class FakeLogger(Screen entries) : ILogger
    {
        public bool IsFull { get; set; }

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            entries.WriteLine(IsFull ? throw new AggregateException("the log is full") : $"{logLevel} {formatter(state, exception)}");
    }
}
