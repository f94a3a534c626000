using Microsoft.Win32.SafeHandles;

namespace PeerPigeon.Storage.Writer;

/// <summary>Opens databases with ever more free file descriptors, and prints each failure until one opens.</summary>
internal static class DescriptorShortage
{
    public static void Run(string directory)
    {
        // The runtime needs descriptors to load code, so both outcomes and the output run once beforehand.
        Console.WriteLine();
        TryOpen(Path.Combine(directory, "first.db"));
        TryOpen(Directory.CreateDirectory(Path.Combine(directory, "folder.db")).FullName);

        List<string> failures = [];
        Stack<SafeFileHandle> taken = TakeAll();
        while (TryOpen(Path.Combine(directory, $"{taken.Count}.db")) is { } failure)
        {
            failures.Add(failure);
            taken.Pop().Dispose();
        }

        while (taken.TryPop(out SafeFileHandle? handle))
            handle.Dispose();
        failures.ForEach(Console.WriteLine);
    }

    private static Stack<SafeFileHandle> TakeAll()
    {
        Stack<SafeFileHandle> taken = [];
        try
        {
            while (true)
                taken.Push(File.OpenHandle("/dev/null"));
        }
        catch (IOException)
        {
            return taken;
        }
    }

    // On this thread, because starting another one needs descriptors too.
    private static string? TryOpen(string file)
    {
        try
        {
            RecordFile.Open(file, new SqliteRecordOptions(), new LossReport(file, Console.Error.WriteLine)).Dispose();
            return null;
        }
        catch (RecordStorageException error)
        {
            return error.Message;
        }
    }
}
