// The runtime loads this into each process of the soak lab (DOTNET_STARTUP_HOOKS), so that the lab can measure the live heap of an unchanged build.
// A client of the socket sends the number of bytes to leak, which is zero except in the lab's self-test, and gets the size of the live heap.
using System;
using System.Buffers;
using System.Collections;
using System.Collections.Generic;
using System.IO;
using System.Net.Sockets;
using System.Reflection;
using System.Threading;

internal static class StartupHook
{
    private static readonly List<byte[]> Leaked = [];

    public static void Initialize() => new Thread(Serve) { IsBackground = true }.Start();

    private static void Serve()
    {
        string path = $"{Environment.ProcessId}.heap";
        File.Delete(path);
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(path));
        listener.Listen();
        while (true)
        {
            using var client = new NetworkStream(listener.Accept(), ownsSocket: true);
            if (new BinaryReader(client).ReadInt64() is > 0 and var bytes)
                Leaked.Add(new byte[bytes]);
            EmptyArrayPool();
            GC.Collect();
            GC.WaitForPendingFinalizers();
            GC.Collect();

            // GetTotalMemory would add what other threads have allocated since the collection.
            client.Write(BitConverter.GetBytes(GC.GetGCMemoryInfo(GCKind.FullBlocking).PromotedBytes));
        }
    }

    // The shared pool keeps a buffer of each size for each thread, and drops them by age. That is bounded, but varies by more than the leaks to find.
    // The runtime has no public way to empty the pool. Rented buffers are not in it, so one that is never released still counts.
    private static void EmptyArrayPool()
    {
        Array.Clear((Array)PoolField("_buckets"));
        foreach (object thread in (IEnumerable)PoolField("_allTlsBuckets"))
            Array.Clear((Array)thread.GetType().GetProperty("Key")!.GetValue(thread)!);
    }

    private static object PoolField(string name)
    {
        ArrayPool<byte> pool = ArrayPool<byte>.Shared;
        FieldInfo? field = pool.GetType().GetField(name, BindingFlags.Instance | BindingFlags.NonPublic);
        return field?.GetValue(pool) ?? throw new MissingFieldException(pool.GetType().Name, name);
    }
}
