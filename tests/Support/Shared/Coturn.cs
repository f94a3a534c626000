using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Tests;

/// <summary>Debian's coturn on loopback, at a free port, with user pigeon and password secret.</summary>
internal sealed class Coturn : IDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(20);

    private readonly string _directory = Directory.CreateTempSubdirectory("coturn").FullName;
    private readonly Process _process;

    public Coturn(params string[] more)
        : this(["--no-tls"], more)
    {
    }

    private Coturn(string[] tls, string[] more)
    {
        Address = FindFree();
        string[] arguments =
        [
            "-n", "-a", "-u", "pigeon:secret", "-r", "example.org", "-L", "127.0.0.1", "-E", "127.0.0.1", "-p", $"{Address.Port}",
            "--allow-loopback-peers", "--no-cli",
            .. tls, "--no-dtls", "--no-rfc5780", "-m", "1", "--simple-log", "-l", Path.Combine(_directory, "log"), "--no-stdout-log",
            "--pidfile", Path.Combine(_directory, "pid"), "-b", Path.Combine(_directory, "db"), .. more,
        ];
        _process = Process.Start(new ProcessStartInfo("turnserver", arguments)
        {
            UseShellExecute = false, RedirectStandardError = true, RedirectStandardOutput = true, WorkingDirectory = _directory
        })!;
        WaitUntilItListens();
        WaitUntilItAnswers();
    }

    public IPEndPoint Address { get; }

    /// <summary>Starts a server that also accepts TLS connections at <see cref="Address"/>.</summary>
    public static Coturn WithTls(string certificateFile, string keyFile, params string[] more) =>
        new(["--cert", certificateFile, "--pkey", keyFile, "--tls-listening-port", $"{FindFree().Port}"], more);

    public void Dispose()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }

        _process.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>A port that is free for UDP and for TCP.</summary>
    private static IPEndPoint FindFree()
    {
        while (true)
        {
            using var tcp = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            using var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            tcp.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            try
            {
                udp.Bind(tcp.LocalEndPoint!);
                return (IPEndPoint)tcp.LocalEndPoint!;
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // Try another port.
            }
        }
    }

    // It may accept TCP connections before it reads datagrams, and some tests do not retransmit.
    private void WaitUntilItAnswers()
    {
        byte[] bindingRequest = [0, 1, 0, 0, 0x21, 0x12, 0xA4, 0x42, .. "are you up ?"u8];
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        var wait = Stopwatch.StartNew();
        do
        {
            if (wait.Elapsed > StartTimeout)
                throw new TimeoutException($"coturn did not answer at UDP {Address} within {StartTimeout.TotalSeconds} s");
            probe.SendTo(bindingRequest, Address);
        }
        while (!probe.Poll(TimeSpan.FromMilliseconds(50), SelectMode.SelectRead));
    }

    private void WaitUntilItListens()
    {
        var wait = Stopwatch.StartNew();
        while (true)
        {
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                probe.Connect(Address);
                return;
            }
            catch (SocketException) when (wait.Elapsed < StartTimeout)
            {
                _process.WaitForExit(50);
            }
        }
    }
}
